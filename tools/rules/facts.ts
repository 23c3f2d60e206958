/**
 * Facts: what one source file contains, as far as the rules of this repository ask.
 *
 * Intuition: the file is parsed once by the TypeScript compiler; the checkers (imports,
 * words) judge the facts and never look at text themselves. So a rule can't be fooled by a brace
 * in a string or a keyword in a comment.
 *
 * Not here: which files there are (`source_files.ts`) and what is allowed (the checkers).
 * @module
 */
import { ts } from "./deps.ts";
import { impurityOf } from "./impurity.ts";

/** A file as read. `path` is relative to the repository's root, with `/`. */
export interface SourceFile {
  readonly path: string;
  readonly text: string;
}

/** A thing found at a line (1 is the first). */
export interface Located {
  readonly line: number;
  readonly text: string;
}

/** What one import, or one re-export, takes of a module; `text` is the module's specifier. */
export interface ImportFact extends Located {
  /** By their names there; null: whatever it has, as a namespace or a dynamic import does. */
  readonly names: readonly string[] | null;
}

/** A top-level exported declaration. */
export interface ExportFact {
  readonly name: string;
  readonly line: number;
  readonly isType: boolean;
}

/** Everything the rules ask of one file. */
export interface FileFacts {
  readonly path: string;
  /** Static and dynamic imports, those of types, re-exports, and what `import.meta.resolve` finds. */
  readonly imports: readonly ImportFact[];
  readonly exports: readonly ExportFact[];
  /** Uses of the type `any`. */
  readonly anys: readonly Located[];
  /** What a pure core must not do. */
  readonly impurities: readonly Located[];
  readonly comments: readonly Located[];
}

/** Parses `file` and gathers its facts. Cost: O(size), ~1 ms per 100 lines. */
export function factsOf(file: SourceFile): FileFacts {
  const tree = ts.createSourceFile(file.path, file.text, ts.ScriptTarget.Latest, true);
  const lineOf = (at: number) => tree.getLineAndCharacterOfPosition(at).line + 1;
  const found = {
    imports: [] as ImportFact[],
    anys: [] as Located[],
    impurities: [] as Located[],
  };
  const visit = (node: ts.Node): void => {
    const line = lineOf(node.getStart(tree));
    const taken = importOf(node);
    if (taken !== undefined) found.imports.push({ line, ...taken });
    if (node.kind === ts.SyntaxKind.AnyKeyword) found.anys.push({ line, text: "any" });
    const impurity = impurityOf(node);
    if (impurity !== undefined) found.impurities.push({ line, text: impurity });
    ts.forEachChild(node, visit);
  };
  visit(tree);
  return {
    path: file.path,
    ...found,
    exports: exportsOf(tree, lineOf),
    comments: commentsOf(file.text, tree),
  };
}

function importOf(node: ts.Node): Omit<ImportFact, "line"> | undefined {
  if (ts.isImportDeclaration(node)) {
    const { importClause: clause, moduleSpecifier } = node;
    const bindings = clause?.namedBindings;
    const named = bindings && ts.isNamedImports(bindings) ? bindings.elements : [];
    const names = [...(clause?.name ? ["default"] : []), ...named.map(nameThere)];
    const all = bindings !== undefined && ts.isNamespaceImport(bindings);
    return taken(moduleSpecifier, all ? null : names);
  }
  if (ts.isExportDeclaration(node)) {
    const { exportClause: clause, moduleSpecifier } = node;
    const named = clause && ts.isNamedExports(clause) ? clause.elements : undefined;
    return taken(moduleSpecifier, named?.map(nameThere) ?? null);
  }
  if (ts.isImportTypeNode(node)) {
    return ts.isLiteralTypeNode(node.argument) ? taken(node.argument.literal, null) : undefined;
  }
  if (!ts.isCallExpression(node)) return undefined;
  const { expression: called } = node;
  const dynamic = called.kind === ts.SyntaxKind.ImportKeyword ||
    (ts.isPropertyAccessExpression(called) && ts.isMetaProperty(called.expression));
  return dynamic ? taken(node.arguments[0], null) : undefined;
}

function taken(
  from: ts.Node | undefined,
  names: readonly string[] | null,
): Omit<ImportFact, "line"> | undefined {
  return from !== undefined && ts.isStringLiteralLike(from)
    ? { text: from.text, names }
    : undefined;
}

function nameThere({ propertyName, name }: ts.ImportSpecifier | ts.ExportSpecifier): string {
  return (propertyName ?? name).text;
}

function exportsOf(tree: ts.SourceFile, lineOf: (at: number) => number): ExportFact[] {
  const facts: ExportFact[] = [];
  const seen = new Set<string>();
  for (const statement of tree.statements) {
    if (!ts.canHaveModifiers(statement)) continue;
    const exported = ts.getModifiers(statement)?.some((m) =>
      m.kind === ts.SyntaxKind.ExportKeyword
    );
    if (exported !== true) continue;
    const isType = ts.isInterfaceDeclaration(statement) || ts.isTypeAliasDeclaration(statement);
    for (const name of declaredNames(statement)) {
      // Overloads are one export.
      if (seen.has(name)) continue;
      seen.add(name);
      facts.push({ name, line: lineOf(statement.getStart(tree)), isType });
    }
  }
  return facts;
}

function declaredNames(statement: ts.Statement): string[] {
  if (ts.isVariableStatement(statement)) {
    return statement.declarationList.declarations.map((declaration) => declaration.name.getText());
  }
  const name = (statement as ts.Statement & { readonly name?: ts.Identifier }).name;
  return [name?.text ?? "default"];
}

/** Walks the tokens: what lies between them is space and comment, whatever strings may contain. */
function commentsOf(text: string, tree: ts.SourceFile): Located[] {
  const lineOf = (at: number) => tree.getLineAndCharacterOfPosition(at).line;
  const ranges = new Map<number, ts.CommentRange>();
  const visit = (node: ts.Node): void => {
    // JSDoc hangs in the tree as nodes of its own, and is found as comment ranges like the rest.
    if (node.kind >= ts.SyntaxKind.FirstJSDocNode && node.kind <= ts.SyntaxKind.LastJSDocNode) {
      return;
    }
    const children = node.getChildren(tree);
    if (children.length > 0) return children.forEach(visit);
    for (const range of ts.getLeadingCommentRanges(text, node.pos) ?? []) {
      ranges.set(range.pos, range);
    }
    for (const range of ts.getTrailingCommentRanges(text, node.end) ?? []) {
      ranges.set(range.pos, range);
    }
  };
  visit(tree);
  return [...ranges.values()].map(({ pos, end }) => ({
    line: lineOf(pos) + 1,
    text: text.slice(pos, end),
  }));
}

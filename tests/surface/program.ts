/**
 * Program: modules as the compiler sees them, as far as the types of what they export go.
 *
 * Intuition: a node's types are in a few dozen files, its code in hundreds. An import is followed when a declaration
 * uses a type of it; function bodies are skipped. Packages are not followed.
 * @module
 */
import { dirname, resolve } from "node:path";
import { ts } from "../../tools/rules/deps.ts";

const OPTIONS: ts.CompilerOptions = {
  strict: true,
  exactOptionalPropertyTypes: true,
  skipLibCheck: true,
  types: [],
  lib: ["lib.esnext.d.ts"],
  target: ts.ScriptTarget.ESNext,
  module: ts.ModuleKind.ESNext,
  allowImportingTsExtensions: true,
  noEmit: true,
};

/** The program of the modules at `paths`. */
export function typesOf(paths: readonly string[]): ts.Program {
  const host = ts.createCompilerHost(OPTIONS);
  host.jsDocParsingMode = ts.JSDocParsingMode.ParseNone;
  host.resolveModuleNameLiterals = (literals, from, _redirect, _options, source) => {
    const named = namesOfTypes(source);
    return literals.map((literal) => ({
      resolvedModule: literal.text.startsWith(".") && isFollowed(literal, named)
        ? { resolvedFileName: resolve(dirname(from), literal.text), extension: ".ts" }
        : undefined,
    }));
  };
  return ts.createProgram(paths, OPTIONS, host);
}

function isFollowed({ parent }: ts.Node, named: ReadonlySet<string>): boolean {
  if (!ts.isImportDeclaration(parent)) return true;
  const { name, namedBindings } = parent.importClause ?? {};
  const names = namedBindings === undefined
    ? []
    : ts.isNamespaceImport(namedBindings)
    ? [namedBindings.name]
    : namedBindings.elements.map((one) => one.name);
  return [...names, ...name === undefined ? [] : [name]].some(({ text }) => named.has(text));
}

/** Names that declarations need; without a written type, all names in the value. */
function namesOfTypes(source: ts.SourceFile): ReadonlySet<string> {
  const names = new Set<string>();
  const visit = (node: ts.Node): void => {
    if (ts.isBlock(node) || ts.isImportDeclaration(node)) return;
    if (ts.isIdentifier(node)) names.add(node.text);
    const isTyped = (ts.isVariableDeclaration(node) || ts.isPropertyDeclaration(node)) && node.type;
    if (isTyped) visit(isTyped);
    else ts.forEachChild(node, visit);
  };
  visit(source);
  return names;
}

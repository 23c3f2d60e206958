/**
 * DecoratorMetadata: compiles decorators with `emitDecoratorMetadata`, which esbuild can't, with TypeScript.
 *
 * Intuition: TypeScript sees one file here, so it can't tell an imported class from an interface, and refers to both.
 * These references are made safe: they go through the module's namespace, where an interface is just missing, and a
 * class that is not defined yet because of a circular import counts as `Object`.
 * @module
 */
import { loadTypeScript, type TypeScript } from "./deps.ts";

type Ts = Awaited<ReturnType<typeof loadTypeScript>>;

const SAFE_TYPE = "__typeOrObject";
const SAFE_TYPE_CODE =
  `function ${SAFE_TYPE}(get) { try { return get(); } catch { return Object; } }`;

export interface MetadataOptions {
  readonly url: string;
  readonly useDefineForClassFields: boolean;
  /** False for an import that has only types. */
  exists(specifier: string): Promise<boolean>;
}

/** `source` as a module without decorators, with a source map. Its unused imports remain to be removed. */
export async function withMetadata(source: string, options: MetadataOptions): Promise<string> {
  const ts = await loadTypeScript();
  const existing = new Set<string>();
  for (const { fileName } of ts.preProcessFile(source).importedFiles) {
    if (await options.exists(fileName)) existing.add(fileName);
  }
  const { outputText, sourceMapText = "{}", diagnostics = [] } = ts.transpileModule(source, {
    fileName: options.url.endsWith("x") ? "source.tsx" : "source.ts",
    reportDiagnostics: true,
    compilerOptions: {
      target: ts.ScriptTarget.ESNext,
      module: ts.ModuleKind.Preserve,
      jsx: ts.JsxEmit.Preserve,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
      useDefineForClassFields: options.useDefineForClassFields,
      sourceMap: true,
    },
    transformers: {
      after: [(context) => (file) => safeReferences(file, { ts, context, existing })],
    },
  });
  if (diagnostics.length > 0) throw new SyntaxError(`${options.url} has a syntax error`);
  const map = JSON.stringify({ ...JSON.parse(sourceMapText), sources: [options.url] });
  const code = outputText.slice(0, outputText.lastIndexOf("//# sourceMappingURL="));
  const mapUrl = `data:application/json;base64,${new TextEncoder().encode(map).toBase64()}`;
  return `${code}\n${SAFE_TYPE_CODE}\n//# sourceMappingURL=${mapUrl}`;
}

/** Rewrites the types in the calls of `__metadata`. */
function safeReferences(
  file: TypeScript.SourceFile,
  { ts, context, existing }: {
    readonly ts: Ts;
    readonly context: TypeScript.TransformationContext;
    readonly existing: ReadonlySet<string>;
  },
): TypeScript.SourceFile {
  const { factory } = context;
  const imported = new Map<string, { namespace: string; name: string }>();
  const statements = file.statements.flatMap((statement, at) => {
    if (!ts.isImportDeclaration(statement) || !statement.importClause) return [statement];
    const { importClause: { name, namedBindings }, moduleSpecifier } = statement;
    const namespace = `__types${at}`;
    if (name) imported.set(name.text, { namespace, name: "default" });
    if (namedBindings && ts.isNamedImports(namedBindings)) {
      for (const { name, propertyName = name } of namedBindings.elements) {
        imported.set(name.text, { namespace, name: propertyName.text });
      }
    }
    // Without the import, the namespace is not defined, and its types count as `Object`.
    if (!existing.has((moduleSpecifier as TypeScript.StringLiteral).text)) return [statement];
    const all = factory.createNamespaceImport(factory.createIdentifier(namespace));
    const clause = factory.createImportClause(undefined, undefined, all);
    return [statement, factory.createImportDeclaration(undefined, clause, moduleSpecifier)];
  });
  const throughNamespace = (node: TypeScript.Node): TypeScript.Node => {
    if (ts.isPropertyAccessExpression(node)) {
      const owner = throughNamespace(node.expression) as TypeScript.Expression;
      return factory.updatePropertyAccessExpression(node, owner, node.name);
    }
    const found = ts.isIdentifier(node) ? imported.get(node.text) : undefined;
    if (found === undefined) return ts.visitEachChild(node, throughNamespace, context);
    return factory.createPropertyAccessExpression(
      factory.createIdentifier(found.namespace),
      found.name,
    );
  };
  const safe = (type: TypeScript.Expression): TypeScript.Expression => {
    if (ts.isArrayLiteralExpression(type)) {
      return factory.createArrayLiteralExpression(type.elements.map(safe));
    }
    const body = throughNamespace(type) as TypeScript.Expression;
    const get = factory.createArrowFunction(undefined, undefined, [], undefined, undefined, body);
    return factory.createCallExpression(factory.createIdentifier(SAFE_TYPE), undefined, [get]);
  };
  const visit = (node: TypeScript.Node): TypeScript.Node => {
    const isMetadata = ts.isCallExpression(node) && ts.isIdentifier(node.expression) &&
      node.expression.text === "__metadata";
    if (!isMetadata) return ts.visitEachChild(node, visit, context);
    const parts = node.arguments.map((part, at) => at === 0 ? part : safe(part));
    return factory.updateCallExpression(node, node.expression, undefined, parts);
  };
  return ts.visitEachChild(factory.updateSourceFile(file, statements), visit, context);
}

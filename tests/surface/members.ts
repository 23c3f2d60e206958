/**
 * Members: the shape of a module's exports, down to types of other packages.
 *
 * Unexported types are replaced by their members, because their names don't matter to users.
 * @module
 */
import { ts } from "../../tools/rules/deps.ts";
import { anyOf, ANYTHING, NOTHING, optional, type Shape, shapeOf } from "./shape.ts";

const { TypeFlags } = ts;
/** Types with a word of their own. */
const WORDS: readonly (readonly [flags: ts.TypeFlags, word: string])[] = [
  [TypeFlags.Any | TypeFlags.Unknown, ANYTHING],
  [TypeFlags.Undefined | TypeFlags.Void, NOTHING],
  [TypeFlags.Null, "null"],
  [TypeFlags.Never, "never"],
  [TypeFlags.TemplateLiteral | TypeFlags.String, "string"],
  [TypeFlags.Number, "number"],
  [TypeFlags.BigIntLike, "bigint"],
  [TypeFlags.ESSymbolLike, "symbol"],
  [TypeFlags.TypeParameter, ANYTHING],
  [TypeFlags.Conditional | TypeFlags.IndexedAccess | TypeFlags.Index, ANYTHING],
  [TypeFlags.Substitution | TypeFlags.StringMapping | TypeFlags.NonPrimitive, ANYTHING],
];

/** The shape of all that `source` exports. */
export function readMembers(program: ts.Program, source: ts.SourceFile): Shape {
  const checker = program.getTypeChecker();
  const exported = checker.getExportsOfModule(checker.getSymbolAtLocation(source)!);
  const own = exported.map((one) => ({ symbol: resolved(checker, one), isType: isTypeOnly(one) }));
  const reader = new Reader(program, checker, {
    source,
    exported: own.map(({ symbol }) => symbol),
  });
  const shapes = exported.map(({ name }, at) => [name, reader.exported(own[at]!)]);
  return shapeOf(["module"], Object.fromEntries(shapes));
}

function resolved(checker: ts.TypeChecker, symbol: ts.Symbol): ts.Symbol {
  return symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
}

function isTypeOnly({ declarations = [] }: ts.Symbol): boolean {
  return declarations.some((one) => ts.isTypeOnlyImportOrExportDeclaration(one));
}

class Reader {
  readonly #within: ts.Type[] = [];
  /** Inside values that users pass, a type is always expanded, because additions have another meaning there. */
  #isGiven = false;
  /** Inside an exported type it is unknown whether users pass or receive it. */
  #isType = false;

  constructor(
    private readonly program: ts.Program,
    private readonly checker: ts.TypeChecker,
    private readonly module: {
      readonly source: ts.SourceFile;
      readonly exported: readonly ts.Symbol[];
    },
  ) {}

  exported({ symbol, isType }: { readonly symbol: ts.Symbol; readonly isType: boolean }): Shape {
    const parts: Record<string, Shape> = {};
    if (symbol.flags & ts.SymbolFlags.Value && !isType) parts["value"] = this.#valueOf(symbol);
    if (symbol.flags & ts.SymbolFlags.Type) {
      this.#isType = true;
      parts["type"] = this.#read(this.checker.getDeclaredTypeOfSymbol(symbol));
      this.#isType = false;
    }
    return shapeOf(["export"], parts);
  }

  #valueOf(symbol: ts.Symbol): Shape {
    return this.#read(this.checker.getTypeOfSymbolAtLocation(symbol, this.module.source));
  }

  #read(type: ts.Type): Shape {
    const word = WORDS.find(([flags]) => type.flags & flags)?.[1];
    if (word !== undefined) return word;
    if (type.isLiteral()) return JSON.stringify(type.value);
    if (type.flags & TypeFlags.BooleanLiteral) return this.checker.typeToString(type);
    if (type.isUnion()) return anyOf(type.types.map((one) => this.#read(one)));
    if (this.#within.includes(type)) return "the same again";
    if (this.#within.length > 0) {
      const name = [type.aliasSymbol, type.symbol]
        .find((one) => one !== undefined && this.module.exported.includes(one))?.name;
      if (name !== undefined && !this.#isGiven) return name;
      if (hasSecrets(type)) return name ?? "instance";
    }
    this.#within.push(type);
    const shape = this.#object(type);
    this.#within.pop();
    return shape;
  }

  #object(type: ts.Type): Shape {
    const { checker } = this;
    const inner = checker.getTypeArguments(type as ts.TypeReference);
    if (checker.isArrayType(type) || checker.isTupleType(type)) {
      return shapeOf(["list"], {
        "[]": inner.length === 0 ? ANYTHING : anyOf(inner.map((one) => this.#read(one))),
      });
    }
    if (this.#isForeign(type)) {
      const parts = inner.map((one, at) => [`<${at + 1}>`, this.#read(one)]);
      return shapeOf([type.symbol.name], Object.fromEntries(parts));
    }
    const parts: Record<string, Shape> = {};
    // The overloads for definitions come before those for names, and have type tests.
    const call = type.getCallSignatures().find((one) =>
      !one.declaration?.getText().includes("InPlaceOfName<")
    );
    const [make] = type.getConstructSignatures();
    if (call !== undefined) Object.assign(parts, this.#signature(call));
    if (make !== undefined) parts["new"] = shapeOf(["function"], this.#signature(make));
    for (const property of checker.getPropertiesOfType(type)) {
      if (this.#isHidden(property)) continue;
      const shape = this.#valueOf(property);
      const isOptional = (property.flags & ts.SymbolFlags.Optional) !== 0;
      parts[property.name] = isOptional ? optional(shape) : shape;
    }
    const others = type.getStringIndexType();
    if (others !== undefined) parts["*"] = optional(this.#read(others));
    return shapeOf([call === undefined ? "object" : "function"], parts);
  }

  #signature(signature: ts.Signature): Readonly<Record<string, Shape>> {
    const parts: Record<string, Shape> = { "=>": this.#read(signature.getReturnType()) };
    const before = this.#isGiven;
    signature.getParameters().forEach((parameter, at) => {
      this.#isGiven = !this.#isType;
      const shape = this.#valueOf(parameter);
      this.#isGiven = before;
      const declared = parameter.valueDeclaration;
      const isOptional = declared !== undefined && ts.isParameter(declared) &&
        (this.checker.isOptionalParameter(declared) || declared.dotDotDotToken !== undefined);
      parts[this.#isType ? `${at + 1}` : `(${at + 1})`] = isOptional ? optional(shape) : shape;
    });
    return parts;
  }

  /** Whether it belongs to the language's own library. */
  #isForeign({ symbol }: ts.Type): boolean {
    const file = symbol?.declarations?.[0]?.getSourceFile();
    return file !== undefined && this.program.isSourceFileDefaultLibrary(file) &&
      symbol.name !== "__type";
  }

  #isHidden({ name, declarations = [] }: ts.Symbol): boolean {
    return name.startsWith("__") || name === "prototype" || isSecret({ name, declarations });
  }
}

const SECRET = ts.ModifierFlags.Private | ts.ModifierFlags.Protected;

function isSecret({ name, declarations = [] }: Pick<ts.Symbol, "name" | "declarations">): boolean {
  return name.includes("#") ||
    declarations.some((one) => (ts.getCombinedModifierFlags(one) & SECRET) !== 0);
}

/** Whether other code can't create one: a class with private fields. */
function hasSecrets({ symbol }: ts.Type): boolean {
  return [...symbol?.members?.values() ?? []].some(isSecret);
}

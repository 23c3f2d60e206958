/**
 * DeferredZod: zod's functions for a test node, which build each schema at its first use.
 *
 * Intuition: the API and the configuration have thousands of schemas, and a test uses few. A stand-in only notes how
 * to build its schema. Any other use of it builds that, and zod itself is given real schemas.
 * @module
 */

type Call = (...args: unknown[]) => object;

const setOf = (names: string): ReadonlySet<PropertyKey> => new Set(names.split(" "));

/** The functions of `z` and the methods of schemas that return a schema. One that isn't named builds it at once. */
const FUNCTIONS = setOf(
  "array boolean compile discriminatedUnion enum int literal looseObject never number object " +
    "partialRecord preprocess record strictObject string tuple union unknown url",
);
const METHODS = setOf(
  "default describe extend max meta min nullable omit optional partial pick pipe positive " +
    "prefault refine regex superRefine transform",
);
/** Their first argument has the fields of an object. */
const WITH_SHAPE = setOf("extend looseObject object strictObject");

/** By their stand-ins. */
const deferreds = new WeakMap<object, Deferred>();

/** The target of a stand-in. */
class Deferred {
  #schema: object | undefined;

  constructor(
    private readonly owner: object,
    private readonly name: PropertyKey,
    private readonly args: readonly unknown[],
  ) {}

  get schema(): object {
    return this.#schema ??= call(real(this.owner) as object, this.name, this.args);
  }
}

const STAND_IN: ProxyHandler<Deferred> = {
  get(deferred, name, standIn) {
    if (METHODS.has(name)) return builder(standIn, name);
    const value = Reflect.get(deferred.schema, name);
    if (typeof value !== "function" || name === "constructor") return value;
    return (...args: unknown[]) => call(deferred.schema, name, args);
  },
  has: ({ schema }, name) => name in schema,
  getPrototypeOf: ({ schema }) => Object.getPrototypeOf(schema),
};

function builder(owner: object, name: PropertyKey): Call {
  return (...args) => {
    // Without an argument it reads.
    if (name === "meta" && args.length === 0) return call(real(owner) as object, name, args);
    const deferred = new Deferred(owner, name, args);
    const standIn = new Proxy(deferred, STAND_IN);
    deferreds.set(standIn, deferred);
    return standIn;
  };
}

function call(owner: object, name: PropertyKey, args: readonly unknown[]): object {
  const reals = args.map((arg, at) =>
    at === 0 && WITH_SHAPE.has(name) ? realShape(arg as object) : real(arg)
  );
  return (Reflect.get(owner, name) as Call).apply(owner, reals);
}

function real(value: unknown): unknown {
  const deferred = deferreds.get(value as object);
  if (deferred !== undefined) return deferred.schema;
  const hasStandIns = Array.isArray(value) && value.some((item) => deferreds.has(item));
  return hasStandIns ? value.map(real) : value;
}

/** A field stays a getter, because it may refer to the schema that is being built. */
function realShape(shape: object = {}): object {
  const reals = {};
  for (const name of Object.keys(shape)) {
    const get = () => real(Reflect.get(shape, name));
    Object.defineProperty(reals, name, { get, enumerable: true, configurable: true });
  }
  return reals;
}

/** `z` with the same members. */
export function deferredZod<Zod extends object>(z: Zod): Zod {
  const members = Object.entries(z).map(([name, value]) => {
    if (FUNCTIONS.has(name)) return [name, builder(z, name)];
    const isPlainFunction = typeof value === "function" && /^[a-z]/.test(name);
    return [name, isPlainFunction ? (...args: unknown[]) => call(z, name, args) : value];
  });
  return Object.fromEntries(members);
}

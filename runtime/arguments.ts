/**
 * Arguments: refuses the arguments and options that a method doesn't have. Without types, JavaScript would drop them,
 * and `apply("cancel", { dryRun: true })` would cancel.
 *
 * Not here: the values, and options that are passed on whole to a node, which refuses those that it doesn't know.
 * @module
 */

// Handlers may replace them.
const { apply, get } = Reflect;
const { keys } = Object;

const COUNTS = [
  "no arguments",
  "one argument",
  "two arguments",
  "three arguments",
  "four arguments",
];

/** A parameter that the method, or a node, checks by itself. */
export const VALUE = null;

/** The options of a call that can be aborted. */
export const SIGNAL = { signal: true } as const;

/** `VALUE`, or the names of the options that the parameter has. */
type Parameter<Type> = typeof VALUE | Readonly<Record<keyof NonNullable<Type>, true>>;

type Signature = readonly (typeof VALUE | Readonly<Record<string, true>>)[];

type ParametersOf<List extends readonly unknown[]> = { [At in keyof List]-?: Parameter<List[At]> };

/** The parameters of each method. The compiler asks for every method, parameter and option that is added. */
export type Signatures<Type> = {
  readonly [Name in keyof Type as Type[Name] extends (...all: never) => unknown ? Name : never]:
    Type[Name] extends (...all: infer List) => unknown ? ParametersOf<List> : never;
};

/** No retry of a job would mend it. */
class ArgumentError extends TypeError {
  readonly retryable = false;
}

/** What is wrong with these options; undefined: nothing. One without a value asks for nothing. Without `known`, a node checks their names. */
export function optionsProblem(options: unknown, known?: readonly string[]): string | undefined {
  if (typeof options !== "object" || options === null) return "the options must be an object";
  if (typeof (options as AbortSignal).throwIfAborted === "function") {
    return "an AbortSignal is an option: write { signal }";
  }
  if (known === undefined) return undefined;
  for (const name of keys(options)) {
    if (known.includes(name) || get(options, name) == null) continue;
    const list = [known.slice(0, -1).join(", "), known.at(-1)].filter(Boolean).join(" and ");
    return `there is no option ${JSON.stringify(name)}, only ${list}`;
  }
}

/** What is wrong with these arguments; undefined: nothing. */
function argumentsProblem(given: readonly unknown[], signature: Signature): string | undefined {
  for (let at = 0; at < given.length; at++) {
    const parameter = signature[at];
    if (given[at] == null || parameter === VALUE) continue;
    const problem = parameter === undefined
      ? `it takes ${COUNTS[signature.length]}, so remove argument ${at + 1}`
      : optionsProblem(given[at], keys(parameter));
    if (problem !== undefined) return at < countOfOwn(given) ? problem : undefined;
  }
}

/** Without those that JavaScript adds for a callback of `forEach` or `map`, or a listener of the process's signals. */
function countOfOwn(given: readonly unknown[]): number {
  const [first, second, third] = given;
  const isOfList = Array.isArray(third) && typeof second === "number" &&
    Object.is(third[second], first);
  if (isOfList || third instanceof Set && first === second) return 1;
  const isOfSignal = typeof first === "string" && /^SIG[A-Z\d]+$/.test(first) &&
    typeof second === "number";
  return isOfSignal ? 0 : given.length;
}

/** Throws a `TypeError` unless the function `title` can obey all of `given`. */
export function checkArguments(
  title: string,
  signature: Signature,
  given: readonly unknown[],
): void {
  const problem = argumentsProblem(given, signature);
  if (problem !== undefined) throw new ArgumentError(`${title}: ${problem}`);
}

/** `run`, which first checks its arguments. */
export function checked<Run extends (...given: never) => unknown>(
  title: string,
  signature: Signature,
  run: Run,
): Run {
  return ((...given: unknown[]) => {
    checkArguments(title, signature, given);
    return apply(run, undefined, given);
  }) as unknown as Run;
}

/**
 * Makes the methods of `target` check their arguments. An `async` one rejects, and the others throw. `advice` says where
 * else an argument may belong.
 */
export function checkMethods<Type extends object>(
  target: Type,
  { title, advice }: { readonly title: string; readonly advice?: string },
  signatures: NoInfer<Signatures<Type>>,
): void {
  for (const [name, signature] of Object.entries(signatures) as [string, Signature][]) {
    const method = get(target, name) as (...given: unknown[]) => unknown;
    const isAsync = get(method, Symbol.toStringTag) === "AsyncFunction";
    Reflect.set(target, name, function (this: unknown, ...given: unknown[]) {
      const problem = argumentsProblem(given, signature);
      if (problem === undefined) return apply(method, this, given);
      const error = new ArgumentError(`${title}.${name}: ${problem}${advice ? `. ${advice}` : ""}`);
      if (isAsync) return Promise.reject(error);
      throw error;
    });
  }
}

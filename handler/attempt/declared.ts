/**
 * Declared: reads an option of a definition that may be an instance of a class.
 *
 * Intuition: such a class may have had a member before a release gave its name to an option. A method is never an
 * option, and a getter `collect` is one only if it returns a rule.
 * @module
 */

/** What a definition declares with `collect`. */
export interface DeclaredRule {
  readonly wait: unknown;
  readonly size?: unknown;
  readonly requireKey?: unknown;
}

/** Undefined if the definition has a method of this name. */
export function declared<Definition, Name extends keyof Definition>(
  definition: Definition | undefined,
  name: Name,
): Definition[Name] | undefined {
  const value = definition?.[name];
  return typeof value === "function" ? undefined : value;
}

/** The rule of a handler that takes lists. `handler` may be a name too. */
export function declaredRule(handler: unknown): DeclaredRule | undefined {
  try {
    const { collect } = Object(handler);
    return collect?.wait === undefined ? undefined : collect;
  } catch {
    // A getter that throws is there for something else.
    return undefined;
  }
}

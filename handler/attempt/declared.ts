/**
 * Declared: reads the option `collect` of a definition that may be an instance of a class.
 *
 * Intuition: such a class may have had a member of that name before it was an option. So a method is no option, and a
 * getter is one only if it returns a rule.
 * @module
 */

/** What a definition declares with `collect`. */
export interface DeclaredRule {
  readonly wait: unknown;
  readonly size?: unknown;
  readonly requireKey?: unknown;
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

/**
 * Reasons: why a request is accepted although there is no room. docs/reference/full-store.md has the same list.
 * @module
 */

export type Reason =
  /** It lets work finish that was accepted earlier. */
  | "finishes"
  /** It stops work, or makes room. */
  | "stops"
  /** It changes a setting of bounded size, with which an operator handles an incident. */
  | "steers"
  /** It stores nothing. */
  | "reads"
  /** A quota doesn't count what it stores. */
  | "uncounted";

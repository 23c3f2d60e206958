/**
 * Scopes: those that can't be given together (access.A3), in the configuration, in a stored key or in a token.
 * @module
 */

/** How each scope would reach what `observe` hides. */
const REVEALS: Readonly<Record<string, string>> = {
  read: "shows them",
  write: "can change where a job sends them",
  admin: "can have them sent to a webhook",
  alerts: "shows the errors' messages in alerts",
  work: "gets the payloads of the jobs that it runs",
};

/** How `scope` undoes `observe`, for people; null: it doesn't. */
export function revealedBy(scope: string): string | null {
  return Object.hasOwn(REVEALS, scope)
    ? `observe hides the values of jobs, and ${scope} ${REVEALS[scope]}`
    : null;
}

/** Why `scopes` can't be given together, for people; null: they can. */
export function unclearScopes(scopes: readonly string[]): string | null {
  const other = scopes.includes("observe") && scopes.find((one) => Object.hasOwn(REVEALS, one));
  if (!other) return null;
  return `observe can't be combined with ${other}, because ${revealedBy(other)}. ` +
    "Leave one of them out";
}

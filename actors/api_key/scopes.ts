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

/** Why `scopes` can't be given together, for people; null: they can. */
export function unclearScopes(scopes: readonly string[]): string | null {
  const other = scopes.includes("observe") && scopes.find((one) => Object.hasOwn(REVEALS, one));
  if (!other) return null;
  return `observe can't be combined with ${other}, because observe hides the values of jobs, and ` +
    `${other} ${REVEALS[other]}. Leave one of them out`;
}

/**
 * Environment: reads variables for the libraries, which also run in browsers and without Deno's permission to read them.
 * @module
 */

interface Runtime {
  readonly process?: { readonly env?: Readonly<Record<string, string | undefined>> };
  readonly Deno?: { readonly permissions: { querySync?(asked: object): { state: string } } };
}

/** Empty if it isn't set, or without the permission, for which Deno would ask or throw. */
export function readVariable(variable: string): string {
  const { process, Deno } = globalThis as unknown as Runtime;
  const permission = Deno?.permissions.querySync?.({ name: "env", variable });
  return (permission?.state ?? "granted") === "granted" && process?.env?.[variable] || "";
}

/** Why a program must not start if `ORRERY_COMPAT` is set: it relies on results that it wouldn't get. */
export function compatRefusal(
  read: (variable: string) => string | undefined = readVariable,
): string | undefined {
  if (!read("ORRERY_COMPAT")) return undefined;
  return "ORRERY_COMPAT is set, but Orrery no longer has the earlier behaviours that it selected. " +
    "Adapt your programs as docs/upgrades.md describes, and then remove the variable";
}

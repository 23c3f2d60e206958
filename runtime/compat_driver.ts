/**
 * Compat: reads `ORRERY_COMPAT`, which brings back the results of 0.3.0 to 0.5.0 where those conflict with later ones.
 *
 * Its cases are listed in docs/reference/compatibility.md. That list is closed: new behaviour gets an option instead.
 * @module
 */
export const COMPAT_VARIABLE = "ORRERY_COMPAT";
export type CompatVersion = "0.3" | "0.4" | "0.5";

/** Those after 0.5 change nothing. */
const VERSION = /^v?(0\.[3-7])(\.\d+)?$/;

interface Runtime {
  readonly process?: { readonly env: Readonly<Record<string, string | undefined>> };
  readonly Deno?: { readonly permissions: { querySync?(asked: object): { state: string } } };
}

let fixed: string | undefined;

/** Uses `value` in place of the variable, as sandboxes do, which can't read it. Undefined: reads it again. */
export function fixCompat(value: string | undefined): void {
  fixed = value;
}

/** Such as `0.4`; empty if it isn't set. Throws a `TypeError` for a value that is no such version. */
export function readCompat(value = fixed ?? variable()): string {
  if (value === "") return "";
  const problem = compatProblem(value);
  if (problem !== undefined) throw new TypeError(problem);
  return VERSION.exec(value.trim())?.[1] ?? "";
}

export function compatProblem(value = ""): string | undefined {
  if (value.trim() === "" || VERSION.test(value.trim())) return undefined;
  return `${COMPAT_VARIABLE} is ${
    JSON.stringify(value)
  }: set it to 0.3 or 0.4 or 0.5, or remove it`;
}

/** Tells whether the setting is `version` or an earlier one. */
export function behavesAs(version: CompatVersion, value?: string): boolean {
  const asked = readCompat(value);
  return asked !== "" && asked <= version;
}

/** The last sentence of a warning, unless the setting is in force already. */
export function compatHint(version: CompatVersion): string {
  return behavesAs(version)
    ? ""
    : `. For code written for ${version}.0, set ${COMPAT_VARIABLE}=${version}`;
}

/** Without the permission Deno would ask for it, or throw. */
function variable(): string {
  const { process, Deno } = globalThis as unknown as Runtime;
  const permission = Deno?.permissions.querySync?.({ name: "env", variable: COMPAT_VARIABLE });
  return (permission?.state ?? "granted") === "granted" && process?.env[COMPAT_VARIABLE] || "";
}

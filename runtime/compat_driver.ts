/**
 * Compat: reads `ORRERY_COMPAT`, which brings back the results of 0.3.0 to 0.8.0 where those conflict with later ones.
 *
 * Its cases are listed in docs/reference/compatibility.md. They only mend breaks that were released: new behaviour gets
 * an option instead.
 * @module
 */
import { isOlder, numberHint } from "./version_order.ts";

export const COMPAT_VARIABLE = "ORRERY_COMPAT";
export type CompatVersion = "0.3" | "0.4" | "0.5";

/** Those after 0.8 change nothing. */
const VERSION = /^v?(0\.(?:[3-9]|10))(\.\d+)?$/;

interface Runtime {
  readonly process?: { readonly env: Readonly<Record<string, string | undefined>> };
  readonly Deno?: { readonly permissions: { querySync?(asked: object): { state: string } } };
}

let fixed: string | undefined;

/** Uses `value` in place of the variable, as sandboxes do, which can't read it. Undefined: reads it again. */
export function fixCompat(value: string | undefined): void {
  fixed = value;
}

/** Such as `0.4` or `0.4,0.6`, the earliest first; empty if it isn't set. Throws a `TypeError` for any other value. */
export function readCompat(value = fixed ?? readVariable(COMPAT_VARIABLE)): string {
  if (value === "") return "";
  const problem = compatProblem(value);
  if (problem !== undefined) throw new TypeError(problem);
  return versionsIn(value).sort(byAge).join();
}

export function compatProblem(value = ""): string | undefined {
  if (value.trim() === "" || !versionsIn(value).includes("")) return undefined;
  const hint = numberHint(value.trim());
  return `${COMPAT_VARIABLE} is ${
    JSON.stringify(value)
  }: set it to 0.3 or 0.4 or 0.5 or 0.6, or to a list such as 0.5,0.6, or remove it${hint}`;
}

/** Tells whether the setting names `version` or an earlier one. */
export function behavesAs(version: CompatVersion, value?: string): boolean {
  const [asked = ""] = readCompat(value).split(",");
  return asked !== "" && byAge(asked, version) <= 0;
}

/**
 * Tells whether the setting names 0.6 itself. Earlier values don't include it, because programs have run on 0.7.0 with
 * them. It never throws, because programs that only add jobs have run with any value.
 */
export function asksFor06(value: string = fixed ?? readVariable(COMPAT_VARIABLE)): boolean {
  return versionsIn(value).includes("0.6");
}

/** The same for 0.7, which 0.6 doesn't include either. */
export function asksFor07(value: string = fixed ?? readVariable(COMPAT_VARIABLE)): boolean {
  return versionsIn(value).includes("0.7");
}

/** Tells whether the setting names 0.8 itself, which no earlier value includes. It never throws. */
export function asksFor08(value: string = fixed ?? readVariable(COMPAT_VARIABLE)): boolean {
  return versionsIn(value).includes("0.8");
}

/** The last sentence of a warning, unless the setting is in force already. */
export function compatHint(version: CompatVersion): string {
  return behavesAs(version)
    ? ""
    : `. For code written for ${version}.0, set ${COMPAT_VARIABLE}=${version}`;
}

/** As text, 0.10 would come before 0.9. */
function byAge(one: string, other: string): number {
  return one === other ? 0 : isOlder(`${one}.0`, `${other}.0`) ? -1 : 1;
}

/** A part that is no version becomes empty. */
function versionsIn(value: string): string[] {
  return value.split(",").map((part) => VERSION.exec(part.trim())?.[1] ?? "");
}

/** Empty if it isn't set, or without the permission, for which Deno would ask or throw. */
export function readVariable(variable: string): string {
  const { process, Deno } = globalThis as unknown as Runtime;
  const permission = Deno?.permissions.querySync?.({ name: "env", variable });
  return (permission?.state ?? "granted") === "granted" && process?.env[variable] || "";
}

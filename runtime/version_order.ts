/**
 * The order of versions.
 * @module
 */

/** The oldest release whose nodes and libraries work beside this version. */
export const PREVIOUS_RELEASE = "0.10.0";

/** Ends the refusal of the version 0.1, which is what YAML, JSON and programs make of 0.10 without quotes. */
export function numberHint(version: unknown): string {
  const hint = '. If you wrote 0.10, put it in quotes ("0.10"): as a number, it is 0.1';
  return version === 0.1 || version === "0.1" ? hint : "";
}

/** Compares major, minor and patch numbers. What is not a version is older than any. */
export function isOlder(version: string, than: string): boolean {
  return version !== than && rankOf(version) < rankOf(than);
}

function rankOf(version: string): number {
  const parts = /^(\d+)\.(\d+)\.(\d+)/.exec(version)?.slice(1) ?? [];
  return parts.reduce((sum, part) => sum * 100_000 + Number(part), 0);
}

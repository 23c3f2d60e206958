/**
 * Options: what the command line asks of a benchmark of membership.
 * @module
 */
import type { StoreName } from "../../tests/drills/store.ts";

export interface Options {
  /** For `source`, see `LaunchOptions`. */
  readonly versions: readonly { readonly title: string; readonly source: string | undefined }[];
  readonly store: StoreName;
  readonly seconds: number;
  /** For each version. */
  readonly kills: number;
  /** Processes that only keep a core busy. */
  readonly hogs: number;
}

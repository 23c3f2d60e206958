/**
 * Options: what the command line asks of a benchmark of membership.
 * @module
 */
import type { ProxiedStoreName } from "../../tests/support/proxied_store.ts";

export interface Options {
  /** For `source`, see `LaunchOptions`. */
  readonly versions: readonly { readonly title: string; readonly source: string | undefined }[];
  readonly store: ProxiedStoreName;
  readonly seconds: number;
  /** For each version. */
  readonly kills: number;
  /** A link that flaps is down for 1 s, 2 s and so on up to this, in turn. */
  readonly down: number;
  /** Processes that only keep a core busy. */
  readonly hogs: number;
}

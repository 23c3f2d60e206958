/**
 * What a copy of a store is made with.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Inbox } from "../../runtime/store/inbox.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { Reader } from "./records.ts";

/** How far a step is, in records. */
export interface Progress {
  readonly step: "checking the target" | "copying" | "comparing";
  readonly done: number;
  readonly total: number;
}

/** Both stores are open, and have `shards` shards. */
export interface CopyOptions {
  readonly source: Reader & { readonly inbox?: Pick<Inbox, "read"> | undefined }; // (copy.CP1)
  readonly target: Store;
  readonly shards: number;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  /** Called for every record or batch. */
  readonly progress?: (progress: Progress) => void;
}

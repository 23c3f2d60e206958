/**
 * Steps: the write of a reducer's answer.
 * @module
 */
import { utf8Bytes } from "../json/text.ts";
import type { Step, Stored } from "./behaviour.ts";
import { Fault } from "../fault.ts";
import type { Mutable } from "../mutable.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Transition, WriteOutcome } from "../store/port.ts";

/** Smaller heads can't fill a batch. */
const LARGE_HEAD_CHARS = 4_096;

/** The write of what a step made of `snapshot`, under `epoch`. */
export function transitionOf(
  { id, shard, version, head: before }: Snapshot,
  { epoch, nextVersion = version + 1, stored, step: { carries } }: {
    readonly nextVersion?: number;
    readonly epoch: number;
    readonly stored: Stored;
    readonly step: Pick<Step<unknown, unknown, unknown>, "carries">;
  },
): Transition {
  const { head, index } = stored;
  const write: Mutable<Transition> = {
    kind: "transition",
    id,
    shard,
    epoch,
    expectedVersion: version,
    head,
    index,
  };
  if (nextVersion > version + 1) write.skippedVersions = nextVersion - version - 1;
  if (before.length > LARGE_HEAD_CHARS) write.replacedBytes = utf8Bytes(before);
  if (carries === undefined) return write;
  const { inserts, bodyInMemory: _, ...rest } = carries;
  write.carries = inserts === undefined
    ? rest
    : { ...rest, inserts: inserts.map((draft) => ({ ...draft, shard })) };
  return write;
}

/** What is known of a message whose actor was dropped before its commit was answered. */
export function afterDrop(outcome: WriteOutcome | Fault): { readonly kind: "busy" | "unknown" } {
  const applied = outcome instanceof Fault ? outcome.ambiguous : outcome.kind === "applied";
  return { kind: applied ? "unknown" : "busy" };
}

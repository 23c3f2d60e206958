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
  { id, shard, version, head: before, body: bodyBefore }: Snapshot,
  { epoch, nextVersion = version + 1, stored, step: { carries, isDeferrable }, needsRoom }: {
    /** As in `AskOptions`. */
    readonly needsRoom?: boolean | undefined;
    readonly nextVersion?: number;
    readonly epoch: number;
    readonly stored: Stored;
    readonly step: Pick<Step<unknown, unknown, unknown>, "carries" | "isDeferrable">;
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
  if (isDeferrable) write.isDeferrable = true;
  if (before.length > LARGE_HEAD_CHARS) write.replacedBytes = utf8Bytes(before);
  if (carries !== undefined) {
    const { inserts, bodyInMemory: _, ...rest } = carries;
    write.carries = inserts === undefined
      ? rest
      : { ...rest, inserts: inserts.map((draft) => ({ ...draft, shard })) };
  }
  if (needsRoom && storesMore(write, { head: before, body: bodyBefore })) write.needsRoom = true;
  return write;
}

/** The write that also stores the change which follows `first`. That change must carry nothing. */
export function withNextChange(first: Transition, { head, index }: Stored): Transition {
  const skippedVersions = (first.skippedVersions ?? 0) + 1;
  return {
    ...first,
    head,
    index,
    skippedVersions,
    between: { head: first.head, index: first.index },
  };
}

function storesMore(
  { head, carries = {} }: Transition,
  before: Pick<Snapshot, "head" | "body">,
): boolean {
  const { body = before.body, inserts = [], lines } = carries;
  return inserts.length > 0 || (lines?.texts.length ?? 0) > 0 || body.length > before.body.length ||
    head.length + body.length > before.head.length + before.body.length;
}

/** What is known of a message whose actor was dropped before its commit was answered. */
export function afterDrop(outcome: WriteOutcome | Fault): { readonly kind: "busy" | "unknown" } {
  const applied = outcome instanceof Fault ? outcome.ambiguous : outcome.kind === "applied";
  return { kind: applied ? "unknown" : "busy" };
}

/**
 * NextItem: guesses whether the step after a caught error was for the next item of a loop without keys. A replay may
 * skip such an item because it is done, and has then taken no other way.
 * @module
 */
import type { Entry } from "../replay/entries.ts";

interface Replay {
  readonly entries: readonly Entry[];
  hasReached(entry: Entry): boolean;
}

const withoutIds = ({ name }: Entry) => name.replaceAll(/[0-9a-f-]{32,}|\d+/g, "");
const firstWord = ({ name }: Entry) => /^\p{L}*/u.exec(name)![0];

/** `isNewWork`: the handler is about to begin a step or wait that isn't stored. */
export function isNextItem(
  { failed, next }: { readonly failed: Entry; readonly next: Entry },
  replay: Replay,
  isNewWork: boolean,
): boolean {
  if ((failed.key ?? next.key) !== undefined || next.kind !== "step") return false;
  const isSkippedBefore = (one: Entry) =>
    one.position < failed.position && one.kind === "step" && !one.isOptional &&
    !replay.hasReached(one);
  if (withoutIds(failed) === withoutIds(next) || replay.entries.some(isSkippedBefore)) return true;
  // `send bob` after `send ann`, but also `order.cancel` after `order.charge`: so nothing may take its place.
  return firstWord(failed) === firstWord(next) &&
    (!isNewWork ||
      replay.entries.some((one) => one.position > next.position && replay.hasReached(one)));
}

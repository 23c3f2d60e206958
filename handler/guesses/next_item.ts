/**
 * NextItem: guesses by its name whether the step after a caught error was for the next item of a loop without keys.
 * A replay may skip such an item because it is done, and has then taken no other way.
 * @module
 */
import type { Entry } from "../replay/entries.ts";

const firstWord = ({ name }: Entry) => /^\p{L}*/u.exec(name)![0];
const lastWord = ({ name }: Entry) => /[\p{L}\p{N}]*$/u.exec(name)![0];

/** True for `send 2` after `send 1`, and for `render 2` after `render 1` and `send 1`. */
export function isNextItem(failed: Entry, next: Entry, entries: readonly Entry[]): boolean {
  if ((failed.key ?? next.key) !== undefined) return false;
  const [work, item] = [firstWord(next), lastWord(failed)];
  return entries.some((one) =>
    one.position <= failed.position && one.kind === next.kind && firstWord(one) === work &&
    lastWord(one) === item
  );
}

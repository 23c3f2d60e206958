/**
 * Acceptance: lets the step or wait that has taken the place of an accepted entry, or comes before it, go ahead of the
 * later entries. Otherwise the job would be held again at each of them.
 *
 * Invariant: handler.AC1. Each accepted change lets one name go ahead, and only at its own place.
 * @module
 */
import { BACKOFF } from "../../actors/job/attempt/waits.ts";
import { Map } from "../attempt/primordials.ts";
import { changeOf, type Entry, type Use } from "./entries.ts";

type Named = Pick<Use, "kind" | "name">;

interface Replay {
  readonly entries: readonly Entry[];
  hasReached(entry: Entry): boolean;
}

/** Created only for a job with accepted changes. */
export class Acceptance {
  readonly #replay: Replay;
  readonly #accepted: readonly string[];
  /** By position: how many results the handler had got before this one. */
  readonly #given = new Map<number, number>();
  /** By kind and name: how many it had got when it called that. */
  readonly #called = new Map<string, number>();
  #lastCalled = 0;
  readonly #letPass = new Set<string>();

  constructor(replay: Replay, accepted: readonly string[]) {
    this.#replay = replay;
    this.#accepted = accepted;
  }

  onGiven(position: number): void {
    this.#given.set(position, this.#given.size);
  }

  called({ kind, name }: Named): void {
    this.#called.set(`${kind}:${name}`, this.#lastCalled = this.#given.size);
  }

  /** Tells whether `work` may begin although `blocker` is unreached. Undefined: it is a report without new waits. */
  letsPass(work: Named | undefined, blocker: Entry): boolean {
    const { entries } = this.#replay;
    const use: Named | undefined = work?.kind === "sleep" && work.name.endsWith(BACKOFF)
      ? { kind: "step", name: work.name.slice(0, -BACKOFF.length) }
      : work;
    const calledAt = (use && this.#called.get(`${use.kind}:${use.name}`)) ?? this.#lastCalled;
    const at = entries.indexOf(blocker);
    const isOpen = (entry: Entry) =>
      this.#accepted.includes(changeOf(entry)) && !this.#replay.hasReached(entry);
    const before = entries.slice(0, at).findLast((entry) =>
      isOpen(entry) || (this.#given.get(entry.position) ?? Infinity) < calledAt
    );
    if (before === undefined || !isOpen(before)) return false;
    const later = entries.slice(at).filter(({ position }) => this.#given.has(position));
    const ahead = new Set([...this.#letPass, ...[...later, ...use ? [use] : []].map(changeOf)]);
    if (ahead.size > this.#accepted.length) return false; // (handler.AC1)
    if (use !== undefined) this.#letPass.add(changeOf(use));
    return true;
  }
}

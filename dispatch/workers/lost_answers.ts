/**
 * LostAnswers: tells which node's large answers don't reach the workers, as on a link with a wrong MTU.
 *
 * Intuition: a worker also loses answers while it is blocked, or if its own link is bad. So a loss counts against a node
 * only once the same worker has got a later large answer through another one. Large jobs may be too rare to show all
 * that soon, so some small answers are padded to their size.
 *
 * Invariants: worker.LA1. A worker has a say only while most of its losses are large answers of one node.
 * worker.LA2. One large answer that arrives clears its node. worker.LA3. At most `WORKERS_MAX` workers are remembered.
 * worker.LA4. Answers that were under way together count once, because one pause can lose them all.
 * worker.LA5. Only large jobs lead to padding, and a worker that has lost large answers of two nodes gets none until one arrives.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import { LOST_ANSWERS_MIN } from "../../runtime/limits.ts";

/** An answer with this much input fills a packet. One with less may too, with its headers and other fields. */
export const PACKET_CHARS = 1_500;
/** How long a loss is remembered, ms. */
const KEPT_MS = 120_000;
const WORKERS_MAX = 1_000;
/** Of one worker. */
const LOSSES_MAX = 16;
/** A large answer that has arrived speaks for its node for so long, and has the others tested for twice as long, ms. */
const PROVEN_MS = 5_000;
/** The least time between two answers that this node pads to test another node, or itself, ms. */
const TEST_EVERY_MS = 2_000;

/** What has become of the answer to a poll. */
export interface AnswerFate {
  readonly workerId: string;
  /** The poll's number. */
  readonly poll: number;
  /** The node that the worker had called. */
  readonly via: InstanceId;
  /** Its size, with any padding. */
  readonly chars: number;
  readonly isPadded: boolean;
  /** How long ago it was sent, ms. */
  readonly ageMs: number;
  readonly hasArrived: boolean;
}

interface Loss {
  /** Undefined: no node's link explains it, because the answer was small or that node is cleared. */
  via: InstanceId | undefined;
  readonly poll: number;
  readonly chars: number;
  readonly sentMs: number;
  readonly atMs: number;
  isConfirmed: boolean;
}

/** What is known of a node's link. */
interface Link {
  provenMs: number;
  testedMs: number;
  /** The latest answer that has arrived and was large without padding. */
  example?: { readonly workerId: string; readonly chars: number; readonly atMs: number };
}

/** One per node; all hear the same news. Times are monotonic, ms. */
export class LostAnswers {
  /** By worker, the oldest first. */
  readonly #losses = new Map<string, readonly Loss[]>();
  readonly #links = new Map<InstanceId, Link>();
  /** The losses that count against each node, the oldest first. */
  #counted = new Map<InstanceId | undefined, Loss[]>();

  /** Tells whether this changes anything, so that the other nodes need to hear it. Nearly all arrivals don't. */
  isNews({ workerId, via, chars, isPadded, hasArrived }: AnswerFate, nowMs: number): boolean {
    if (!hasArrived || isPadded) return true;
    if (chars < PACKET_CHARS) return false;
    return nowMs - (this.#links.get(via)?.example?.atMs ?? -Infinity) >= PROVEN_MS ||
      this.#unconfirmed(workerId, nowMs).length > 0 ||
      [...this.#losses.values()].some((losses) => losses.some((loss) => loss.via === via));
  }

  note(fate: AnswerFate, nowMs: number): void {
    this.#forget(nowMs);
    if (fate.hasArrived) this.#noteArrival(fate, nowMs);
    else this.#noteLoss(fate, nowMs);
    const counted = [...this.#losses.values()].flatMap((all) =>
      all.filter(({ via, isConfirmed }) =>
        isConfirmed && 2 * all.filter((loss) => loss.via === via).length > all.length // (worker.LA1)
      )
    );
    this.#counted = Map.groupBy(counted.sort((a, b) => a.atMs - b.atMs), ({ via }) => via);
  }

  /** How many answers of that node were lost, one after another, on the way to workers that get large ones from others. */
  countOf(node: InstanceId): number {
    let [count, latestMs] = [0, -Infinity];
    for (const { sentMs, atMs } of this.#counted.get(node) ?? []) {
      if (sentMs >= latestMs) [count, latestMs] = [count + 1, atMs]; // (worker.LA4)
    }
    return count;
  }

  /** The size that an answer to this worker should have, which is about to be sent; 0: any (worker.LA5). */
  takeTest({ workerId, via }: Pick<AnswerFate, "workerId" | "via">, nowMs: number): number {
    if (this.#links.size + this.#losses.size === 0) return 0;
    const unconfirmed = this.#unconfirmed(workerId, nowMs);
    const [first] = unconfirmed;
    if (first !== undefined) {
      return unconfirmed.every((loss) => loss.via === first.via && loss.via !== via)
        ? first.chars
        : 0;
    }
    const link = this.#linkOf(via);
    const suspicion = this.#counted.get(via)?.findLast(({ atMs }) => nowMs - atMs < KEPT_MS);
    if (nowMs - link.testedMs < TEST_EVERY_MS) return 0;
    if (suspicion ? this.countOf(via) >= LOST_ANSWERS_MIN : nowMs - link.provenMs < PROVEN_MS) {
      return 0;
    }
    const model = suspicion ?? [...this.#links.values()].map(({ example }) => example)
      .find((one) => one?.workerId === workerId && nowMs - one.atMs < 2 * PROVEN_MS);
    if (model !== undefined) link.testedMs = nowMs;
    return model?.chars ?? 0;
  }

  #noteArrival({ workerId, poll, via, chars, isPadded }: AnswerFate, nowMs: number): void {
    const link = this.#linkOf(via);
    link.provenMs = nowMs;
    if (!isPadded) link.example = { workerId, chars, atMs: nowMs };
    for (const [id, losses] of this.#losses) {
      for (const loss of losses) {
        if (loss.via === via) loss.via = undefined; // (worker.LA2)
        else if (id === workerId && loss.poll < poll) loss.isConfirmed = true;
      }
    }
  }

  #noteLoss({ workerId, poll, via, chars, ageMs }: AnswerFate, nowMs: number): void {
    const before = this.#losses.get(workerId) ?? [];
    // An answer may have several attempts.
    if (before.some((loss) => loss.poll === poll)) return;
    const isLarge = chars >= PACKET_CHARS;
    if (isLarge) this.#linkOf(via).provenMs = -Infinity;
    const times = { sentMs: nowMs - ageMs, atMs: nowMs };
    const loss = { via: isLarge ? via : undefined, poll, chars, ...times, isConfirmed: false };
    this.#losses.delete(workerId);
    this.#losses.set(workerId, [...before, loss].slice(-LOSSES_MAX));
  }

  #unconfirmed(workerId: string, nowMs: number): readonly Loss[] {
    return this.#losses.get(workerId)?.filter(({ via, isConfirmed, atMs }) =>
      via !== undefined && !isConfirmed && nowMs - atMs < KEPT_MS
    ) ?? [];
  }

  #linkOf(node: InstanceId): Link {
    return this.#links.getOrInsertComputed(
      node,
      () => ({ provenMs: -Infinity, testedMs: -Infinity }),
    );
  }

  #forget(nowMs: number): void {
    for (const [id, losses] of this.#losses) {
      const kept = losses.filter(({ atMs }) => nowMs - atMs < KEPT_MS);
      if (kept.length === 0 || this.#losses.size >= WORKERS_MAX) this.#losses.delete(id); // (worker.LA3)
      else this.#losses.set(id, kept);
    }
    for (const [node, { provenMs, testedMs, example }] of this.#links) {
      const usedMs = Math.max(provenMs, testedMs, example?.atMs ?? -Infinity);
      if (nowMs - usedMs >= KEPT_MS) this.#links.delete(node);
    }
  }
}

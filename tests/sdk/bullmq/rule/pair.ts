/**
 * Pair: one queue on BullMQ and one on Orrery, which get the same calls, and the judge of what their workers do.
 *
 * Intuition: BullMQ says what has to happen, and Orrery is given as long as it needs to do the same. So a busy machine
 * delays a verdict, and doesn't change it.
 * @module
 */
import type { Job, WorkerOptions } from "../../../../sdk/typescript/bullmq.ts";
import { pause } from "../../../support/eventually.ts";
import { HOUR_MS, Scene, type Side } from "../scene.ts";

export interface NamedSide extends Side {
  /** What another process imports. */
  readonly specifier: string;
  /** For a second producer, which shares nothing with the first. */
  readonly otherConnection: Side["connection"];
}

export interface Sides {
  readonly real: NamedSide;
  readonly ours: NamedSide;
  /** After so long, what hasn't happened counts as lost. */
  readonly patienceMs: number;
}

/** No lock runs out, and BullMQ soon finds those of a killed worker. */
export const STEADY = { lockDuration: HOUR_MS, stalledInterval: 500, maxStalledCount: 9 };

/** A breach of the rule. */
export class Breach extends Error {
  constructor(readonly kind: string, detail: unknown) {
    super(`${kind}: ${String(detail).slice(0, 300)}`);
  }
}

export class Half extends Scene {
  /** One entry for each call of a processor. */
  readonly runs: string[] = [];

  constructor(override readonly side: NamedSide) {
    super(side);
  }

  /** Starts a worker that notes its runs. */
  work(process: (job: Job) => unknown, opts: WorkerOptions = {}) {
    return this.worker((job) => {
      this.runs.push(`job ${job.data.n} attempt ${job.attemptsMade + 1}`);
      return process(job);
    }, { ...STEADY, ...opts });
  }
}

export class Pair {
  readonly real: Half;
  readonly ours: Half;

  constructor(private readonly sides: Sides, readonly log: (...step: unknown[]) => void) {
    this.real = new Half(sides.real);
    this.ours = new Half(sides.ours);
  }

  /** Resolves with BullMQ's answer and Orrery's. */
  both<Answer>(call: (half: Half) => Promise<Answer> | Answer): Promise<[Answer, Answer]> {
    return Promise.all([call(this.real), this.onOurs(call)]);
  }

  async onOurs<Answer>(call: (half: Half) => Promise<Answer> | Answer): Promise<Answer> {
    try {
      return await call(this.ours);
    } catch (error) {
      throw error instanceof Breach ? error : new Breach("rejected", error);
    }
  }

  /** Waits until `lacking` finds nothing. The patience begins again whenever it finds something else. */
  async expect(kind: string, lacking: () => unknown): Promise<void> {
    let before: unknown;
    for (let waitedMs = 0, stepMs = 10;; waitedMs += stepMs, stepMs = Math.min(500, stepMs * 1.5)) {
      const detail = await lacking();
      if (!detail) return;
      if (detail !== before) [before, waitedMs] = [detail, 0];
      if (waitedMs > this.sides.patienceMs) throw new Breach(kind, detail);
      await pause(stepMs);
    }
  }

  /** Call it when BullMQ is at rest. */
  expectSameRuns(): Promise<void> {
    const { real, ours } = this;
    return this.expect("lost", () => {
      const [extra] = without(ours.runs, real.runs);
      if (extra) throw new Breach(real.runs.includes(extra) ? "repeated" : "surplus", extra);
      return without(real.runs, ours.runs).join(", ");
    });
  }

  async close(): Promise<void> {
    await this.both((half) => half[Symbol.asyncDispose]());
  }
}

/** Each of `others` takes away one entry. */
export function without(entries: readonly string[], others: readonly string[]): string[] {
  const left = [...entries];
  for (const one of others) if (left.includes(one)) left.splice(left.indexOf(one), 1);
  return left;
}

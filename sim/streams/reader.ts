/**
 * Reader: follows a job's stream as a browser does, and obeys `discard`. It shares no code with the clients.
 * @module
 */
import type { Random } from "../world/random.ts";
import type { VirtualTime } from "../world/virtual_time.ts";
import type { Balancer, Connection } from "./balancer.ts";
import { type Chunk, digestOf, type Ending } from "./checker.ts";
import type { PlannedReader } from "./plan.ts";

/** Longer than two heartbeats, ms. */
const SILENCE_MS = 35_000;

export interface ReaderOptions extends PlannedReader {
  readonly jobId: string;
  readonly time: VirtualTime;
  readonly random: Random;
  readonly balancer: Balancer;
  /** From then on it neither pauses nor drops its connection. */
  readonly isHealed: () => boolean;
  readonly onEnd: (ending: Ending) => void;
  readonly note: (text: string) => void;
}

export class Reader {
  /** What it had at its last `end`. */
  ending: Ending | undefined;
  /** When it sent the last request that led to an `end`, or to the answer that there is nothing new. */
  askedAtMs = -1;
  #chunks: Chunk[] = [];
  #lastEventId: string | undefined;

  constructor(readonly options: ReaderOptions) {
    options.time.after(options.atMs, () => void this.#follow());
  }

  /** It comes back after each end, because the job may run again. */
  async #follow(): Promise<never> {
    const { jobId, balancer, time, random, note } = this.options;
    for (;;) {
      const askedAtMs = time.nowMs;
      const id = this.#lastEventId;
      const headers = id === undefined ? {} : { "last-event-id": id };
      const connection = await balancer.open(`/job/${jobId}/stream`, { headers }, SILENCE_MS);
      const status = connection?.status ?? 503;
      note(`asks after ${id}: ${status}`);
      if (![200, 204, 503, 504].includes(status) && (status !== 404 || id !== undefined)) {
        throw new Error(`the stream of ${jobId} was answered with ${status} after the id ${id}`);
      }
      const hasEnded = status === 204 || status === 200 && await this.#read(connection!);
      if (hasEnded) this.askedAtMs = askedAtMs;
      connection?.close();
      await this.#sleep(hasEnded ? random.int(1_000, 5_000) : random.int(1, 300));
    }
  }

  /** Tells whether it has got `end`. */
  async #read(connection: Connection): Promise<boolean> {
    const { random, pauseMs, dropShare, isHealed } = this.options;
    const decoder = new TextDecoder();
    let rest = "";
    for (let piece; (piece = await connection.read());) {
      const blocks = (rest + decoder.decode(piece, { stream: true })).split("\n\n");
      rest = blocks.pop()!;
      for (const block of blocks) {
        if (this.#take(block) === "end") return true;
        if (!isHealed() && random.chance(dropShare)) return false;
      }
      if (!isHealed() && pauseMs > 0) await this.#sleep(random.int(0, pauseMs));
    }
    return false;
  }

  /** Returns the event's type. */
  #take(block: string): string | undefined {
    const field = (name: string) => block.match(new RegExp(`^${name}: ?(.*)$`, "m"))?.[1];
    const [event, id, text] = [field("event"), field("id"), field("data")];
    if (text === undefined) return undefined;
    const { step, value, state, detail } = JSON.parse(text);
    // No stream is damaged here, and no job is deleted.
    if (event === "bye" && /damaged|no longer exists/.test(detail)) {
      throw new Error(`a reader of ${this.options.jobId} was told that ${detail}`);
    }
    this.options.note(`${event} ${text.slice(0, 80)} (${id})`);
    this.#lastEventId = id ?? this.#lastEventId;
    if (event === "chunk") this.#chunks.push({ step, digest: digestOf(value) });
    if (event === "discard") {
      this.#chunks = step === null ? [] : this.#chunks.filter((chunk) => chunk.step !== step);
    }
    if (event === "end") this.options.onEnd(this.ending = { state, chunks: [...this.#chunks] });
    return event;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.options.time.after(ms, resolve));
  }
}

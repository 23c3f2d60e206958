/**
 * Channel: a connection that carries batches of JSON messages both ways.
 *
 * Intuition: the first message of a turn schedules one write at the turn's end; what is sent while a write
 * is under way gathers for the next. So a lone message goes out at once, and under load batches grow by themselves.
 * A busy process reads only a part of a large message in each turn of its event loop. So large messages go one at a
 * time, and small ones about other subjects pass those that wait.
 *
 * Bound: the sender's queue holds its callers' attempts and reports under way, which both ends bound; beyond
 * `QUEUE_CHARS_MAX` the peer counts as dead and the channel closes.
 * @module
 */
import { BATCH_CHARS_MAX, encodeFrame, FrameReader } from "./frames.ts";

/** Characters waiting to be written beyond which the peer counts as dead. */
const QUEUE_CHARS_MAX = 512 * 1024 * 1024;
const READ_BYTES = 256 * 1024;
/** A longer message is large, characters. */
const SMALL_CHARS_MAX = 512 * 1024;
const NOTHING = new Uint8Array(0);

/** What a message is about. Those of one subject keep their order; one without keeps its place among all. */
export type Subject = number | string | undefined;

/** The part of `Deno.Conn` that a channel uses. */
export interface Connection {
  read(into: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
  close(): void;
}

/** Sends `Out` and receives `In`. */
export class Channel<Out, In> {
  readonly #connection: Connection;
  /** For one frame at a time: fresh memory costs more than writing to it. */
  readonly #buffer = new Uint8Array(READ_BYTES);
  #queue: string[] = [];
  /** Large messages that are not in the queue yet, and those that may not pass them. */
  readonly #held: { readonly text: string; readonly subject: Subject }[] = [];
  #heldSubjects = new Set<Subject>();
  #queuedChars = 0;
  #writing = false;
  #closed = false;

  constructor(
    connection: Connection,
    private readonly subjectOf: (message: Out) => Subject = () => undefined,
  ) {
    this.#connection = connection;
  }

  /** Queues one message; after `close` it is dropped. */
  send(message: Out): void {
    if (this.#closed) return;
    const text = JSON.stringify(message);
    if (text.length > SMALL_CHARS_MAX || !this.#mayPass(message)) {
      const subject = this.subjectOf(message);
      this.#held.push({ text, subject });
      this.#heldSubjects.add(subject);
    } else this.#queue.push(text);
    this.#queuedChars += text.length;
    if (this.#queuedChars > QUEUE_CHARS_MAX) this.close();
    else if (!this.#writing) {
      this.#writing = true;
      queueMicrotask(() => void this.#write());
    }
  }

  /** Passes every received batch to `receive`; resolves when the connection has ended, for whatever reason. */
  async listen(receive: (batch: readonly In[]) => void): Promise<void> {
    const reader = new FrameReader();
    const buffer = new Uint8Array(READ_BYTES);
    try {
      for (;;) {
        const count = await this.#connection.read(buffer);
        if (count === null) return;
        for (const text of reader.push(buffer.subarray(0, count))) receive(JSON.parse(text));
      }
    } catch (error) {
      // A broken connection has ended; anything else is a bug and must be visible.
      if (!isConnectionError(error)) throw error;
    } finally {
      this.close();
    }
  }

  /** Ends the connection; what is queued is dropped. Idempotent. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#queue = [];
    this.#held.length = 0;
    try {
      this.#connection.close();
    } catch {
      // The other end closed it.
    }
  }

  #mayPass(message: Out): boolean {
    if (this.#held.length === 0) return true;
    const subject = this.subjectOf(message);
    return subject !== undefined && !this.#heldSubjects.has(subject) &&
      !this.#heldSubjects.has(undefined);
  }

  /** Queues held messages until a batch is full, and the small ones right behind them. */
  #release(): void {
    let chars = 0;
    const next = this.#held.findIndex(({ text: { length } }) =>
      (chars += length) - length >= BATCH_CHARS_MAX && length > SMALL_CHARS_MAX
    );
    for (const { text } of this.#held.splice(0, next < 0 ? Infinity : next)) this.#queue.push(text);
    this.#heldSubjects = new Set(this.#held.map(({ subject }) => subject));
  }

  async #write(): Promise<void> {
    try {
      for (let turn = 0; this.#queue.length + this.#held.length > 0; turn++) {
        const isEmpty = this.#queue.length === 0;
        let bytes = isEmpty ? NOTHING : encodeFrame(this.#nextBatch(), this.#buffer);
        // Every second frame is for held messages.
        if (turn % 2 === 0 && this.#held.length > 0) this.#release();
        while (bytes.length > 0) bytes = bytes.subarray(await this.#connection.write(bytes));
      }
      this.#writing = false;
    } catch {
      this.close();
    }
  }

  #nextBatch(): string {
    let chars = 0;
    let count = 0;
    while (count < this.#queue.length && chars < BATCH_CHARS_MAX) {
      chars += this.#queue[count++]?.length ?? 0;
    }
    const batch = this.#queue.splice(0, count);
    this.#queuedChars -= chars;
    return `[${batch.join(",")}]`;
  }
}

function isConnectionError(error: unknown): boolean {
  return error instanceof Deno.errors.BadResource || error instanceof Deno.errors.Interrupted ||
    error instanceof Deno.errors.ConnectionReset || error instanceof Deno.errors.BrokenPipe ||
    error instanceof Deno.errors.ConnectionAborted || error instanceof Deno.errors.NotConnected ||
    error instanceof Deno.errors.UnexpectedEof;
}

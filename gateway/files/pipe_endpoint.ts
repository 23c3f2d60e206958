/**
 * PipeEndpoint: a Comlink endpoint over a pair of pipes. Each message is a line of JSON.
 * @module
 */
import type { Endpoint } from "./deps.ts";

export class PipeEndpoint extends EventTarget implements Endpoint {
  /** Resolves when the other side has closed its pipe or died, and rejects if it sends a line that is not JSON. */
  readonly ended: Promise<void>;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array<ArrayBuffer>>;

  constructor(
    input: ReadableStream<Uint8Array<ArrayBuffer>>,
    output: WritableStream<Uint8Array<ArrayBuffer>>,
  ) {
    super();
    this.#writer = output.getWriter();
    this.ended = this.#read(input);
  }

  /** A write fails if the other side is gone, which {@link ended} reports. */
  postMessage(message: unknown): void {
    this.#writer.write(new TextEncoder().encode(`${JSON.stringify(message)}\n`)).catch(() => {});
  }

  /** Closes the outgoing pipe, after the messages that were posted. */
  async close(): Promise<void> {
    await this.#writer.close().catch(() => {});
  }

  async #read(input: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<void> {
    let line = "";
    for await (const text of input.pipeThrough(new TextDecoderStream())) {
      const [rest, ...later] = text.split("\n");
      line += rest;
      for (const next of later) {
        this.dispatchEvent(new MessageEvent("message", { data: JSON.parse(line) }));
        line = next;
      }
    }
  }
}

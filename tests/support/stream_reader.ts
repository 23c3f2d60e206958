/**
 * StreamReader: reads `GET /job/{id}/stream` as a browser would, and obeys `discard`.
 * @module
 */
import assert from "node:assert/strict";

export interface ServerEvent {
  readonly id: string | undefined;
  readonly event: string;
  readonly data: { step?: string | null; value?: unknown; state?: string; detail?: string };
}

/** A reader of the job `id` on the node at `url`. */
export function readerAt(url: string, id: string): StreamReader {
  return new StreamReader((headers) => fetch(`${url}/job/${id}/stream`, { headers }));
}

export class StreamReader {
  /** Of all its connections. */
  readonly events: ServerEvent[] = [];
  lastId: string | undefined;
  #chunks: ServerEvent["data"][] = [];

  constructor(private readonly connect: (headers: Record<string, string>) => Promise<Response>) {}

  /** The values that it has now. */
  get values(): unknown[] {
    return this.#chunks.map(({ value }) => value);
  }

  /** Its chunks and discards as short texts. */
  get story(): string[] {
    return this.events.flatMap(({ event, data: { step, value } }) =>
      event === "chunk" ? [`${step}: ${value}`] : event === "discard" ? [`discard ${step}`] : []
    );
  }

  /** Reads one connection to its end, or until `isEnough`. Resolves with the response's status. */
  async read(isEnough: (event: ServerEvent) => boolean = () => false): Promise<number> {
    const response = await this.connect(this.lastId ? { "last-event-id": this.lastId } : {});
    if (response.status !== 200) return await response.body?.cancel(), response.status;
    let rest = "";
    for await (const text of response.body!.pipeThrough(new TextDecoderStream())) {
      const blocks = (rest + text).split("\n\n");
      rest = blocks.pop()!;
      for (const block of blocks) {
        const field = (name: string) =>
          block.split("\n").find((line) => line.startsWith(`${name}: `))?.slice(name.length + 2);
        const event = field("event");
        if (event === undefined) continue;
        const taken = { id: field("id"), event, data: JSON.parse(field("data")!) };
        this.#take(taken);
        if (isEnough(taken)) return 200;
      }
    }
    return 200;
  }

  /** Reads one connection, which must bring `end`, and resolves with the values. */
  async readToEnd(): Promise<unknown[]> {
    assert.deepEqual([await this.read(), this.events.at(-1)?.event], [200, "end"]);
    return this.values;
  }

  #take(taken: ServerEvent): void {
    const { id, event, data } = taken;
    this.events.push(taken);
    this.lastId = id ?? this.lastId;
    if (event === "chunk") this.#chunks.push(data);
    if (event !== "discard") return;
    this.#chunks = this.#chunks.filter(({ step }) => data.step !== null && step !== data.step);
  }
}

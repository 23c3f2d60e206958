/**
 * LateAnswer: a 200 whose headers are sent now, and whose JSON follows when it is known.
 *
 * Intuition: the platform's server notices that a client has gone only if its request came in one piece, or once the
 * response has begun. So a handler that waits, and must not serve a client that has gone, begins its response early.
 * @module
 */
import { jsonHeaders } from "./reply.ts";

const ENCODER = new TextEncoder();

/** They ask proxies, and the platform's compression, to pass each piece on at once. */
const UNBUFFERED = {
  ...jsonHeaders(200),
  "cache-control": "no-store, no-transform",
  "x-accel-buffering": "no",
};

export class LateAnswer<Value> {
  /** Sends a space ahead of the value. It is set when the response begins, if that has a first line. */
  pulse: (() => void) | undefined;

  /**
   * `gone` is called if the client leaves while it can have nothing of the value. `ahead` has some fields of the value,
   * which are sent with the headers, as the first line of its JSON.
   */
  constructor(
    readonly value: Promise<Value>,
    readonly gone: () => void,
    private readonly ahead?: Partial<Value>,
  ) {}

  get firstLine(): string | undefined {
    return this.ahead && `${JSON.stringify(this.ahead).slice(0, -1)},\n`;
  }

  /** The JSON of the value, without the first line. */
  rest(value: Value): string {
    if (this.ahead === undefined) return JSON.stringify(value);
    const rest: { [Name in keyof Value]?: unknown } = { ...value };
    for (const name in this.ahead) rest[name] = undefined;
    return JSON.stringify(rest).slice(1);
  }
}

/** A response with `rest`, which is a small text, or a large one in pieces. If that rejects, the response breaks off. */
export function lateResponse(
  rest: Promise<string | ReadableStream<Uint8Array>>,
  gone: () => void,
  answer?: Pick<LateAnswer<unknown>, "firstLine" | "pulse">,
): Response {
  const firstLine = answer?.firstLine;
  const body = new ReadableStream(new LateBody({ rest, gone, answer, firstLine }));
  return new Response(body, { headers: firstLine === undefined ? jsonHeaders(200) : UNBUFFERED });
}

interface Expected {
  readonly rest: Promise<string | ReadableStream<Uint8Array>>;
  readonly gone: () => void;
  readonly answer: Pick<LateAnswer<unknown>, "pulse"> | undefined;
  readonly firstLine: string | undefined;
}

/** The source of a late response's stream. */
class LateBody {
  /**
   * Dropped once the value has begun, or the client has gone. A stream that has waited may be in the old generation,
   * and would keep all this alive until the next full collection.
   */
  #expected: Expected | undefined;
  #pieces: ReadableStreamDefaultReader<Uint8Array> | undefined;

  constructor(expected: Expected) {
    this.#expected = expected;
    // Whoever made it tells of its failure, which may come before the stream is read.
    expected.rest.catch(() => {});
  }

  start(controller: ReadableStreamDefaultController<Uint8Array>): void {
    const { answer, firstLine } = this.#expected!;
    if (answer === undefined || firstLine === undefined) return;
    controller.enqueue(ENCODER.encode(firstLine));
    // V8 creates a function in the old generation if it is assigned to a property at once.
    const pulse = () => {
      if (this.#expected !== undefined) controller.enqueue(ENCODER.encode(" "));
    };
    answer.pulse = pulse;
  }

  async pull(controller: ReadableStreamDefaultController<Uint8Array>): Promise<void> {
    if (this.#pieces === undefined) {
      const rest = await this.#expected!.rest;
      if (this.#expected === undefined) return;
      this.#expected = undefined;
      if (typeof rest === "string") {
        controller.enqueue(ENCODER.encode(rest));
        return controller.close();
      }
      this.#pieces = rest.getReader();
    }
    const { done, value } = await this.#pieces.read();
    if (done) controller.close();
    else controller.enqueue(value);
  }

  cancel(): void {
    const expected = this.#expected;
    this.#expected = undefined;
    expected?.gone();
    const cancelling = this.#pieces?.cancel() ??
      expected?.rest.then((rest) => typeof rest === "string" ? undefined : rest.cancel());
    cancelling?.catch(() => {});
  }
}

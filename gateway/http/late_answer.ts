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
  const reading = rest.then((body) => typeof body === "string" ? body : body.getReader());
  let hasBegun = false;
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>({
    start(controller) {
      if (answer === undefined || firstLine === undefined) return;
      controller.enqueue(ENCODER.encode(firstLine));
      answer.pulse = () => {
        if (!hasBegun && !isCancelled) controller.enqueue(ENCODER.encode(" "));
      };
    },
    async pull(controller) {
      const source = await reading;
      const { done, value } = typeof source === "string"
        ? { done: true, value: ENCODER.encode(source) }
        : await source.read();
      hasBegun = true;
      if (value !== undefined) controller.enqueue(value);
      if (done) controller.close();
    },
    cancel() {
      isCancelled = true;
      if (!hasBegun) gone();
      reading.then((source) => typeof source === "string" ? undefined : source.cancel()).catch(
        () => {},
      );
    },
  });
  return new Response(body, { headers: firstLine === undefined ? jsonHeaders(200) : UNBUFFERED });
}

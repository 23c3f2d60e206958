/**
 * LateAnswer: a 200 whose headers are sent now, and whose JSON follows when it is known.
 *
 * Intuition: the platform's server notices that a client has gone only if its request came in one piece, or once the
 * response has begun. So a handler that waits, and must not serve a client that has gone, begins its response early.
 * @module
 */
import { jsonHeaders } from "./reply.ts";

const ENCODER = new TextEncoder();

export class LateAnswer<Value> {
  /** `gone` is called if the client leaves while it can have nothing of the value. */
  constructor(readonly value: Promise<Value>, readonly gone: () => void) {}
}

/** A response with `whole`, which is a small text, or a large one in pieces. If that rejects, the response breaks off. */
export function lateResponse(
  whole: Promise<string | ReadableStream<Uint8Array>>,
  gone: () => void,
): Response {
  const reading = whole.then((body) => typeof body === "string" ? body : body.getReader());
  let hasBegun = false;
  const body = new ReadableStream<Uint8Array>({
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
      if (!hasBegun) gone();
      reading.then((source) => typeof source === "string" ? undefined : source.cancel()).catch(
        () => {},
      );
    },
  });
  return new Response(body, { headers: jsonHeaders(200) });
}

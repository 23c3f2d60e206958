/**
 * LateAnswer: a 200 whose headers are sent now, and whose JSON follows when it is known.
 *
 * Intuition: the platform's server notices that a client has gone only if its request came in one piece, or once the
 * response has begun. So a handler that waits, and must not serve a client that has gone, begins its response early.
 * @module
 */
import { jsonText } from "./reply.ts";

export class LateAnswer<Value> {
  /** `gone` is called if the client leaves while it can have nothing of the value. */
  constructor(readonly value: Promise<Value>, readonly gone: () => void) {}
}

/** A response with the body of `whole`. If that rejects, the response breaks off. */
export function lateResponse(whole: Promise<Response>, gone: () => void): Response {
  const reading = whole.then(({ body }) => body!.getReader());
  let hasBegun = false;
  const body = new ReadableStream<Uint8Array>({
    async pull(controller) {
      const { done, value } = await (await reading).read();
      hasBegun = true;
      if (done) controller.close();
      else controller.enqueue(value);
    },
    cancel() {
      if (!hasBegun) gone();
      reading.then((reader) => reader.cancel()).catch(() => {});
    },
  });
  return new Response(body, { headers: jsonText("").headers });
}

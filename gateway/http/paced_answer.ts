/**
 * PacedAnswer: sends a large answer piece by piece, so that it is known when its memory is free again.
 *
 * Invariant: http.PA1. The claim ends when the last piece is taken, when the client is gone, or when it has taken no
 * piece within the time limit. Then the answer ends before its announced length.
 * @module
 */
import type { Claim } from "../../runtime/memory/budget.ts";
import { ANSWER_PIECE_BYTES } from "../limits.ts";
import type { Deadlines } from "./deadlines.ts";

const ENCODER = new TextEncoder();
const NOTHING = new Uint8Array(0);

/** `response`, whose body is `text`, holding `claim` until it is sent (http.PA1). */
export function pacedAnswer(
  response: Response,
  { text, claim, deadlines }: { text: string; claim: Claim; deadlines: Deadlines },
): Response {
  const bytes = ENCODER.encode(text);
  claim.force(bytes.length);
  const headers = new Headers(response.headers);
  headers.set("content-length", String(bytes.length));
  return new Response(piecesOf(bytes, { claim, deadlines }), { status: response.status, headers });
}

function piecesOf(
  rest: Uint8Array,
  { claim, deadlines }: { claim: Claim; deadlines: Deadlines },
): ReadableStream<Uint8Array> {
  let unwatch = () => {};
  const drop = (): void => {
    unwatch();
    rest = NOTHING;
    claim.release();
  };
  unwatch = deadlines.watch(drop);
  return new ReadableStream({
    pull(controller) {
      unwatch();
      // A copy: a view in a stalled connection would keep the whole answer in memory.
      if (rest.length > 0) controller.enqueue(rest.slice(0, ANSWER_PIECE_BYTES));
      rest = rest.subarray(ANSWER_PIECE_BYTES);
      if (rest.length > 0) return void (unwatch = deadlines.watch(drop));
      drop();
      controller.close();
    },
    cancel: drop,
  }, { highWaterMark: 0 });
}

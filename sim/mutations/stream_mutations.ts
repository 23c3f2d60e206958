/**
 * Mutations of streams.
 * @module
 */
import type { Attempt } from "../../handler/attempt/attempt.ts";
import { attemptOf } from "../../handler/attempt/context.ts";
import type { Relay } from "../streams/balancer.ts";
import type { Mutation } from "./mutation.ts";

/** Readers keep too much or too little. */
export const STREAM_MUTATIONS: readonly Mutation[] = [
  {
    name: "no-discard",
    breaks: "the route sends no discard",
    streams: true,
    relay: withoutEvents(/^event: discard$/m),
  },
  {
    name: "no-discard-of-all",
    breaks: "a job that begins anew leaves its earlier chunks with the readers",
    streams: true,
    relay: withoutEvents(/^data: \{"step":null/m),
  },
  {
    name: "stream-never-resumed",
    breaks: "a reader that reconnects gets the stream from its start again",
    streams: true,
    relay: (request, fetch) => {
      request.headers.delete("last-event-id");
      return fetch(request);
    },
  },
  {
    name: "failed-try-not-reported",
    breaks: "a worker doesn't take back a failed try before the step's next one",
    streams: true,
    relay: withRequestText((text) => text.replace(/"turn":\d+,"discard"/g, '"turn":99,"discard"')),
  },
  {
    name: "chunks-not-kept",
    breaks: "a worker stores a result without saying that its try has emitted",
    streams: true,
    relay: withRequestText((text) => text.replace(/,"emitted":\d+/g, "")),
  },
  {
    name: "late-result-stored",
    breaks: "a node stores the late result of a step that can have heard of the stop",
    streams: true,
    afterEmit(ctx) {
      (attemptOf(ctx) as Attempt).steps.late.cutShortBy = () => undefined;
    },
  },
];

function withoutEvents(pattern: RegExp): Relay {
  return async (request, fetch) => {
    const response = await fetch(request);
    if (!request.url.endsWith("/stream") || response.status !== 200) return response;
    const [decoder, encoder] = [new TextDecoder(), new TextEncoder()];
    const filter = new TransformStream<Uint8Array, Uint8Array>({
      transform(piece, next) {
        const events = decoder.decode(piece, { stream: true }).split(/(?<=\n\n)/);
        next.enqueue(encoder.encode(events.filter((event) => !pattern.test(event)).join("")));
      },
    });
    return new Response(response.body!.pipeThrough(filter), response);
  };
}

export function withRequestText(change: (text: string) => string): Relay {
  return async (request, fetch) =>
    fetch(
      request.body === null
        ? request
        : new Request(request, { body: change(await request.text()) }),
    );
}

/**
 * Silence: a connection can break without a sign, and would then be waited for without end. So a request fails when
 * nothing of its answer has come for a while. An answer that comes slowly may take as long as it needs.
 * @module
 */

/** Two heartbeats of a stream, ms. */
const READING_MS = 30_000;
/** Other requests may send a file, or wait for a receiver, ms. */
const SENDING_MS = 120_000;

/**
 * `fetch`; after such a silence it fails, or the body of its response does, with a `TimeoutError`.
 * @param {string} address
 * @param {RequestInit} init
 */
export async function fetchUntilSilent(address, init) {
  const limitMs = (init.method ?? "GET") === "GET" ? READING_MS : SENDING_MS;
  const silent = new AbortController();
  /** @type {number | undefined} */
  let timer;
  const stop = () => clearTimeout(timer);
  const wait = (ms = limitMs) => {
    stop();
    timer = setTimeout(() => silent.abort(new DOMException("Silence", "TimeoutError")), ms);
  };
  wait();
  const signal = AbortSignal.any(init.signal ? [init.signal, silent.signal] : [silent.signal]);
  const response = await fetch(address, { ...init, signal }).finally(stop);
  if (response.body === null || response.status === 204) return response;
  // Chromium shows a request as failed if its body is piped. So JSON has one limit for all of it.
  if (response.headers.get("content-type")?.match(/[/+]json\b/)) {
    wait(SENDING_MS);
    return response;
  }
  wait();
  const heard = new TransformStream({
    transform: (chunk, next) => (wait(), next.enqueue(chunk)),
    flush: stop,
  });
  return new Response(response.body.pipeThrough(heard), response);
}

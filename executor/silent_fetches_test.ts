import assert from "node:assert/strict";
import { Fetches, SILENT_MS, withSilenceAdvice } from "./silent_fetches.ts";

/** One call that has waited for `ms`. */
function setup(ms: number) {
  let nowMs = 0;
  const fetches = new Fetches(() => nowMs);
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  const watched = fetches.watch(promise);
  nowMs = ms;
  const failWith = (error: unknown) => (reject(error), watched.catch((thrown) => thrown));
  return { fetches, watched, resolve, failWith };
}

Deno.test("Fetches adds the advice to a long wait's time-out or reset, which stays the same error", async () => {
  const reset = new TypeError("fetch failed", { cause: new Error("Connection reset by peer") });
  for (const error of [new DOMException("Signal timed out.", "TimeoutError"), reset]) {
    // Two calls may share a signal.
    for (const { failWith } of [setup(SILENT_MS), setup(SILENT_MS)]) {
      assert.equal(await failWith(error), error);
    }
    assert.equal(error.message.match(/firewall or NAT/g)?.length, 1);
  }
});

Deno.test("Fetches leaves other errors alone, and those of a short wait", async () => {
  const early = setup(SILENT_MS - 1);
  assert.equal((await early.failWith(new DOMException("late", "TimeoutError"))).message, "late");
  assert.equal(early.fetches.hasSilent, false);
  const aborted = new DOMException("stop", "AbortError");
  assert.equal((await setup(SILENT_MS).failWith(aborted)).message, "stop");
  for (const reason of [null, "timed out", Object.freeze(new Error("timed out"))]) {
    assert.equal(await setup(SILENT_MS).failWith(reason), reason);
  }
});

Deno.test("Fetches counts a call as silent while it waits and after it has failed, but not after an answer", async () => {
  const [answered, failed] = [setup(SILENT_MS), setup(SILENT_MS)];
  assert.equal(answered.fetches.hasSilent, true);
  answered.resolve(new Response());
  await Promise.all([answered.watched, failed.failWith("stop")]);
  assert.deepEqual([answered.fetches.hasSilent, failed.fetches.hasSilent], [false, true]);
});

Deno.test("withSilenceAdvice() changes only a timeout", () => {
  const failed = {
    kind: "error",
    error: { name: "Error", message: "no" },
    retryable: true,
  } as const;
  assert.equal(withSilenceAdvice(failed), failed);
});

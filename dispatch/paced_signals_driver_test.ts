import assert from "node:assert/strict";
import type { JobMessage } from "../actors/job/messages.ts";
import { actorId } from "../runtime/ids.ts";
import { LARGE_SIGNALS_MAX, pacedSignals } from "./paced_signals_driver.ts";

Deno.test("paced messages keep their order, and only the latest progress waits", async () => {
  const sent: JobMessage[] = [];
  const signal = pacedSignals((_, message, settle) => {
    sent.push(message);
    queueMicrotask(() => settle({ kind: "missing" }));
  });
  const send = (message: JobMessage) => new Promise((done) => signal(actorId("j"), message, done));
  for (let percent = 1; percent <= 100; percent++) {
    void send({ kind: "progress", token: "t", percent });
  }
  await send({ kind: "commit-start", token: "t" });
  assert.deepEqual(sent.slice(LARGE_SIGNALS_MAX), [
    { kind: "progress", token: "t", percent: 100 },
    { kind: "commit-start", token: "t" },
  ]);
});

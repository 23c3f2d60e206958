import assert from "node:assert/strict";
import { awaitedOf, type JobWaits, NO_WAITS, type OpenWait } from "./state.ts";

const BEGUN = { turn: 1, sinceMs: 0, round: 0, check: "" } as const;
const NEXT: OpenWait = { ...BEGUN, kind: "signal", name: "add", signal: "add", unheard: true };
const NAP: OpenWait = { ...BEGUN, kind: "sleep", name: "nap", untilMs: 1_000 };
const READY: JobWaits = {
  ...NO_WAITS,
  mailbox: [{ name: "add", body: "1", atMs: 1, byKey: true }],
};

Deno.test("a key's signal is withheld from an unheard wait (waits.KS7)", () => {
  assert.deepEqual(awaitedOf({ ...READY, open: [NEXT] }), []);
  assert.deepEqual(awaitedOf({ ...READY, open: [NEXT, NAP], suspended: true }), [NAP]);
});

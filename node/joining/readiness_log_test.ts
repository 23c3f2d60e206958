import assert from "node:assert/strict";
import { logWhyNotReady, type ReadinessLogOptions } from "./readiness_log.ts";

/** What an excluded node logs whose store fails with this code. */
function loggedFor(code: string): string {
  const messages: string[] = [];
  const timers: (() => void)[] = [];
  const options = {
    clock: { after: (_ms: number, run: () => void) => timers.push(run) },
    log: (_level: string, message: string) => messages.push(message),
    system: {
      readiness: () => ({ ready: false, reasons: [`store: ${code}`] }),
      participation: { exclusion: { reason: "store", by: [] }, view: { own: { notes: {} } } },
    },
  };
  logWhyNotReady(options as unknown as ReadinessLogOptions);
  for (let checks = 0; checks < 2; checks++) timers.shift()!();
  return messages.join("\n");
}

Deno.test("a node whose store is read-only gets no advice about its network", () => {
  assert.match(loggedFor("read-only"), /must lead to the primary/);
  assert.doesNotMatch(loggedFor("read-only"), /network/);
  assert.match(loggedFor("unavailable"), /check its network/);
});

import assert from "node:assert/strict";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { StepScope } from "./scope.ts";

Deno.test("a step that is still running gets the timeout of the step around it", async () => {
  const clock = new VirtualClock();
  const after = (ms: number, run: () => void) => {
    const timer = clock.after(ms, run);
    return () => timer.cancel();
  };
  const place = { owner: {}, turn: 1, tries: 1, order: { after: "" } };
  const outer = new StepScope({ ...place, name: "import", outer: undefined });
  const inner = new StepScope({ ...place, name: "page", outer });
  const result = outer.within(
    { ms: 1_000, graceMs: 0, after, onTimeout() {} },
    () => new Promise(() => {}),
  );
  clock.advance(999);
  assert.equal(inner.failure, undefined);
  clock.advance(1);
  const timeout = /the step "import" exceeded its timeout/;
  await assert.rejects(result, timeout);
  assert.match(String(inner.failure), timeout);
});

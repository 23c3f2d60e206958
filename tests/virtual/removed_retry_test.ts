/** A deploy that removes a handler's `retry` gives its waiting jobs the default rules. */
import assert from "node:assert/strict";
import { only, protocolNode } from "../support/protocol_node.ts";

const FAILED = { kind: "failed", error: { name: "Error", message: "broken" }, retryable: true };

Deno.test("a job loses the retry rules that its handler no longer has, but not its own", async () => {
  const cases = [[undefined, 3], [{ base: "2s" }, 3], [{ attempts: 5 }, 5]] as const;
  for (const [retry, attempts] of cases) {
    const { workerOf, submit, job, pass } = await protocolNode();
    const { id } = await submit({ retry });
    const handlers = [{ name: "greet", retry: { attempts: 9 } }];
    const [before, after] = [workerOf("before", { handlers }), workerOf("after")];
    for (let made = 0; made < attempts; made++) {
      const worker = made === 0 ? before : after;
      await pass(15_000);
      const attempt = only(await worker.poll());
      if (made > 0) assert.equal((attempt as { maxAttempts?: number }).maxAttempts, attempts);
      await worker.report(attempt, FAILED);
    }
    assert.equal((await job(id)).state, "failed");
  }
});

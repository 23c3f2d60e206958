/** A job that has started doesn't expire, and its log says so once if it is to run again after its expiry. */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2030-01-01T00:00:00.000Z";
const SETBACKS: Record<string, JobDefinition["run"]> = {
  retry: () => Promise.reject(new Error("broken")),
  postponement: (ctx) => ctx.postpone("1m"),
};

for (const [name, setback] of Object.entries(SETBACKS)) {
  Deno.test(`the log names the first ${name} that is due after the job's expiry`, async () => {
    for (const [expires, lines] of [["10s", 1], ["2030-01-01T00:01:30Z", 1], ["1h", 0]] as const) {
      let calls = 0;
      const run: JobDefinition["run"] = (ctx, data) => ++calls < 4 ? setback(ctx, data) : null;
      const { ask, pass } = virtualNode(NOW, {}, { handlers: [{ name: "send", run }] });
      await ask("POST /job", {
        id: "a",
        name: "send",
        expires,
        retry: { attempts: 4, base: "1m" },
      });
      await pass("20m");
      assert.equal((await ask<Job>("GET /job/a")).state, "completed");
      const log = JSON.stringify(await ask("GET /job/a/logs"));
      assert.equal(log.match(/will run again after its expiry/g)?.length ?? 0, lines, expires);
    }
  });
}

Deno.test("a workflow that sleeps beyond its expiry gets no such line", async () => {
  const handlers: JobDefinition[] = [{ name: "remind", run: (ctx) => ctx.sleep("1m") }];
  const { ask, pass } = virtualNode(NOW, {}, { handlers });
  await ask("POST /job", { id: "a", name: "remind", expires: "10s" });
  await pass("2m");
  assert.equal((await ask<Job>("GET /job/a")).state, "completed");
  assert.doesNotMatch(JSON.stringify(await ask("GET /job/a/logs")), /expiry/);
});

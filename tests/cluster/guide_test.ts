/** The examples of the guides to clusters and their configuration. */
import assert from "node:assert/strict";
import { loadConfig } from "../../config/load.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("the application of cluster.md runs a job on two nodes", {
  ignore: !await hasRedis(),
}, async () => {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const first = await workspace.start({ store: redis.url });
  const second = await workspace.start({ store: redis.url });
  const code = new ManualExamples("cluster.md", first.url).block("createWorker")
    .replace("http://127.0.0.1:8081", second.url);
  const printed: unknown[] = [];
  const log = (line: unknown) => printed.push(line);
  await import(moduleUrl(code, { scope: { console: { log }, process: { env: {} } } }));
  assert.deepEqual(printed, ["Hello, Ada"]);
});

for (const page of ["cluster.md", "configuration.md"]) {
  Deno.test(`a node accepts the cluster.json of ${page}`, () => {
    const text = Deno.readTextFileSync(new URL(`../../docs/${page}`, import.meta.url));
    const file = /```json\n(.*?)```/s.exec(text)?.[1]?.replace("HASH", "0".repeat(64));
    assert.ok(file);
    const outcome = loadConfig({ args: [], env: {}, readFile: () => file });
    assert.ok(outcome.kind === "config", Deno.inspect(outcome));
    assert.deepEqual(outcome.warnings, []);
  });
}

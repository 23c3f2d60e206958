/** The examples of the guides to clusters and their configuration. */
import assert from "node:assert/strict";
import { loadConfig } from "../../config/load.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { ROOT } from "../support/node_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("the application of cluster.md runs a job on two nodes", {
  ignore: !await hasRedis(),
}, async () => {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const options = { store: redis.url };
  const first = await workspace.start(options);
  const second = await workspace.start(options);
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
    assert.deepEqual([outcome.warnings, outcome.notes], [[], []]);
  });
}

Deno.test("the README's three nodes form a cluster, and run the job of its curl command", {
  ignore: !await hasRedis(),
}, async () => {
  const readme = await Deno.readTextFile(`${ROOT}README.md`);
  const starts = readme.matchAll(
    /^npx --no-install orrery node --store redis:\S+ --http \S+$/gm,
  );
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const nodes = await Array.fromAsync(starts, () => workspace.start({ store: redis.url }));
  const [, path, header, value, body] = /^curl \S+:\d+(\S+) -H '(\S+): (\S+)' -d '(.*)'$/m.exec(
    readme,
  )!;
  const response = await fetch(nodes[1]!.url + path, {
    method: "POST",
    headers: { [header!]: value! },
    body: body!,
  });
  const client = createClient({ url: nodes[2]!.url });
  assert.equal(await client.job((await response.json()).id).result(), "hi");
});

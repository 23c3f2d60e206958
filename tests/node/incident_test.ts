import assert from "node:assert/strict";
import { IS_LINUX, isInstalled } from "../../tools/programs.ts";
import { handleIncident } from "../scenarios/incident.ts";
import { ROOT } from "../support/node_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Terminal } from "../support/terminal.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("an incident is handled on SQLite", (test) => handleIncident(test));

Deno.test("an incident is handled on Redis", {
  ignore: !isInstalled("redis-server"),
}, async (test) => {
  await using redis = await RedisProcess.start();
  await handleIncident(test, redis.url);
});

Deno.test("in a real terminal, a purge waits for a yes", { ignore: !IS_LINUX }, async () => {
  await using workspace = await Workspace.create();
  const { client, node } = await workspace.serve();
  const { id } = await client.submit({ name: "noop", payload: { customer: 17, shop: "eu" } });
  await client.finish(id);
  const left = async () =>
    (await client.get<{ total: number }>("/jobs/matches?where=customer=17&where=shop=eu")).body
      .total;
  for (const [keys, code] of [["\x03", 1], ["\r", 1], ["y\r", 0]] as const) {
    await using terminal = Terminal.run(
      `${Deno.execPath()} task cli purge-all --where customer=17 --url ${node.url}`,
      ROOT,
    );
    await terminal.shown(/Permanently delete 1 job\? \[y\/N\]/);
    await terminal.press(keys);
    assert.deepEqual([Math.sign(await terminal.exit()), await left()], [code, code]);
  }
});

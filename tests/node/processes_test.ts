import assert from "node:assert/strict";
import { IS_LINUX, isInstalled } from "../../tools/programs.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test(
  "--processes: nodes on one port",
  { ignore: !IS_LINUX || !isInstalled("redis-server") },
  async (t) => {
    await using redis = await RedisProcess.start();
    await using workspace = await Workspace.create();
    const store = `redis://127.0.0.1:${redis.port}`;
    const { node, client } = await workspace.serve({
      store,
      args: ["--processes", "2"],
      source: ROOT,
    });
    const lines = (event: string) => node.lines.filter((line) => line.event === event);
    const untilReady = (count: number) =>
      eventually(() => lines("node.ready")[count - 1], { what: `${count} ready lines` });
    const ask = async (path: string, method = "GET") =>
      await (await fetch(node.url + path, { method, headers: { connection: "close" } })).text();
    await untilReady(2);

    await t.step("both answer, and a scrape has both", async () => {
      const seen = new Set<string>();
      await eventually(async () => {
        return seen.add(JSON.parse(await ask("/healthz")).node).size === 2 || undefined;
      }, { what: "answers of both" });
      assert.deepEqual([...seen].sort(), ["a-1", "a-2"]);
      await eventually(async () => {
        return new Set((await ask("/metrics")).match(/process="a-\d"/g)).size === 2 || undefined;
      }, { what: "series of both" });
    });

    await t.step("another command doesn't share the port", async () => {
      const args = ["--processes", "2", "--http", new URL(node.url).host];
      const other = workspace.launch({ store, args, http: false });
      assert.equal((await other.exit()).code, 1);
      assert.match(other.texts.join(), /cannot listen on/);
    });

    await t.step("SIGHUP reaches both, and stops neither", async () => {
      node.signal("SIGHUP");
      await eventually(() => lines("node.signal")[2], { what: "the signal in all three" });
      await ask("/healthz");
      assert.deepEqual(lines("node.draining"), []);
    });

    await t.step("a killed one comes back", async () => {
      const killed = await untilReady(1);
      Deno.kill(Number(killed["process.pid"]), "SIGKILL");
      assert.equal((await untilReady(3)).node, killed.node);
    });

    await t.step("a reload reaches both", async () => {
      await workspace.writeHandler("late", `export default { name: "late", run: () => 7 };`);
      await eventually(async () => {
        return new Set((await ask("/metrics")).match(/process="a-\d"/g)).size === 2 || undefined;
      }, { what: "series of both" });
      await ask("/handlers/reload", "POST");
      const having = new Set<string>();
      await eventually(async () => {
        const text = await ask("/handlers");
        if (text.includes(`"name":"late"`)) having.add(JSON.parse(text).node);
        return having.size === 2 || undefined;
      }, { what: "the handler on both" });
    });

    await t.step("a drain ends all", async () => {
      await client.request("/cluster/node/a-2/drain", { method: "POST" });
      assert.deepEqual(await node.exit(), { code: 0, signal: null });
      assert.equal(lines("node.stopped").length, 2);
    });
  },
);

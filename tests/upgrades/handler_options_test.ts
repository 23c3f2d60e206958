/** Handlers with options that 0.10.0 would pass over, in a cluster that has a node of it. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";

const OPTIONS = {
  holds: { retry: { attempts: 1, exhausted: "hold" } },
  tells: { retry: { attempts: 1 }, onFailure: "notify" },
  idles: { retry: { attempts: 1 }, idleTimeout: "1m" },
};

Deno.test(
  "handlers with new options wait for the last node of 0.10.0 to leave, and the doctor finds them",
  {
    ignore: !await hasRedis() || !await hasRelease("0.10.0"),
  },
  async () => {
    const previous = await folderOfRelease("0.10.0");
    await using rig = await ClusterRig.start([], {
      sourceOf: (name) => name === "old" ? previous : undefined,
    });
    const write = (name: string, options: object) => {
      const fields = JSON.stringify({ name, isolation: "inline", ...options });
      const run = name === "notify" ? "() => null" : '() => Promise.reject(new Error("declined"))';
      return rig.workspace.writeHandler(name, `export default { ...${fields}, run: ${run} };`);
    };
    for (const [name, options] of Object.entries({ ...OPTIONS, notify: {} })) {
      await write(name, options);
    }
    const [old, upgraded] = [await rig.add("old"), await rig.add("new")];
    await rig.untilBalanced();
    const { client } = upgraded;
    const ids: Record<string, string> = {};
    for (const [name, options] of Object.entries(OPTIONS)) {
      const [id] = await rig.idsOf(old, { prefix: name, count: 1 });
      ids[name] = `${(await ask(client, "POST /job", { name, id })).id}`;
      const worker = { id: "w", handlers: [{ name: "far", ...options }] };
      const statusAt = async ({ client }: typeof old) =>
        (await client.send("/work", { method: "POST", json: { worker } })).status;
      assert.deepEqual([await statusAt(old), await statusAt(upgraded)], [400, 503], name);
    }
    const { problems } = await ask(client, "GET /handlers");
    assert.equal(JSON.stringify(problems).match(/until every node/g)?.length, 3);

    await old.process.end();
    await client.until(ids.holds!, (job) => "heldSince" in job && job.heldSince !== null, {
      what: "to be held",
    });
    await client.reach(ids.idles!, "failed");
    await eventually(async () => (await client.list("name=notify&state=completed"))[0], {
      what: "the job of onFailure",
    });
    assert.deepEqual((await ask(client, "GET /handlers")).problems, []);

    // Without an old node, they are there from the start.
    await upgraded.process.end();
    await rig.restart(upgraded);
    assert.doesNotMatch(JSON.stringify(upgraded.process.lines), /until every node/);

    const args = ["--store", rig.redis.url, "--http", "127.0.0.1:0"];
    const handlersInTheWay = async () => {
      const findings = examine({ args, env: {}, readFile: () => "{}" }, { rollback: true });
      const text = (await Array.fromAsync(findings)).map(({ message }) => message).join();
      return Array.from(text.matchAll(/(\w+)@declared/g), ([, name]) => name).sort();
    };
    assert.deepEqual(await handlersInTheWay(), ["holds", "tells"]);
    await upgraded.process.end();
    for (const name of Object.keys(OPTIONS)) await write(name, {});
    await rig.restart(upgraded);
    await eventually(async () => (await handlersInTheWay()).length === 0 || undefined, {
      what: "the doctor to find no handler",
    });
  },
);

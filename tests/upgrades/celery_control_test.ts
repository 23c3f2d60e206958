/** The jobs of Celery's remote control after a rollback to 0.9.0, which doesn't know their tallies. */
import assert from "node:assert/strict";
import { hasRedis } from "../../tools/redis.ts";
import { command, EVENT_LOG, REPLY, REVOCATION } from "../support/celery_jobs.ts";
import { Client } from "../support/client.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";

const WAITING = [{ ...command(), expires: "1h" }, REPLY, EVENT_LOG]
  .map((job) => "delay" in job ? { ...job, delay: "1h" } : job);
const LARGE = { ...REVOCATION, payload: { ids: ["7".repeat(5_000)], exchange: "celery.pidbox" } };

for (const kind of ["SQLite", "Redis"]) {
  const ignore = kind === "Redis" && !await hasRedis();
  Deno.test(`0.9.0 opens remote control's jobs on ${kind}`, { ignore }, async (test) => {
    const source = await folderOfRelease("0.9.0");
    await using redis = kind === "Redis" ? await RedisProcess.start() : undefined;
    await using workspace = await Workspace.create({
      config: { namespaces: { shop: { storageMiB: 1 } } },
    });
    const store = redis?.url ?? `sqlite:${workspace.path("jobs.db")}`;
    let node = await workspace.start({ store });
    const client = new Client(() => node.url);
    const read = async <Body>(path: string) => {
      const { status, body } = await client.get<Body>(path);
      assert.equal(status, 200, path);
      return body;
    };
    const total = async (path: string) => (await read<{ total: number }>(path)).total;
    const submitted = [];
    for (const job of [REVOCATION, LARGE, { name: "echo", queue: "shop.work" }]) {
      submitted.push(await client.submit(job));
    }
    await client.complete(submitted);
    for (const job of WAITING) await client.submit(job);
    assert.equal(await total("/jobs/counts"), 1);
    await node.end();

    await test.step("its doctor finds no error", async () => {
      const { code, stdout } = await new Deno.Command(Deno.execPath(), {
        args: ["task", "--quiet", "cli", "doctor", "--store", store, "--http", "127.0.0.1:0"],
        cwd: source,
      }).output();
      const report = new TextDecoder().decode(stdout);
      assert.equal(code, 0, report);
      assert.match(report, /records: all \d+ can be read/);
    });

    node = await workspace.start({ store, source });

    await test.step("counts and metrics leave them out, and lists have them", async () => {
      assert.equal(await total("/jobs/counts"), 1);
      assert.equal(await total("/jobs/matches"), 1);
      assert.equal((await client.list()).length, 6);
      assert.equal((await client.list(`queue=${REVOCATION.queue}&name=noop`)).length, 2);
      const metrics = await read<string>("/metrics");
      assert.match(metrics, /^orrery_jobs\{(?=.*queue="shop.work").*"completed".*\} 1$/m);
      assert.doesNotMatch(metrics, /control(completed|pending|scheduled)|NaN/);
      for (const path of ["/queues", "/workers", "/history"]) await read(path);
    });

    await test.step("it changes and purges them, and no count is left behind", async () => {
      const [reply] = await client.list(`queue=${REPLY.queue}`);
      assert.equal((await client.request(`/job/${reply!.id}`, { method: "DELETE" })).status, 200);
      assert.equal(await total("/jobs/counts"), 2);
      let done = 0;
      for (const { queue } of [REVOCATION, ...WAITING]) {
        for (const json of [{ queue }, { queue, queued: true }]) {
          done += (await client.send<{ done: number }>("/jobs/purge", { json })).body.done;
        }
      }
      assert.equal(done, 5);
      assert.equal(await total("/jobs/counts"), 1);
      assert.deepEqual(node.lines.filter(({ level }) => level === "error"), []);
      await node.end();
      node = await workspace.start({ store });
      await eventually(async () => {
        const rows = (await read<string>("/metrics")).match(/^orrery_jobs\{.* (?!0$)\S+$/gm);
        return rows?.length === 1 && rows[0].includes("shop.work") || undefined;
      }, { what: "only the user's job in the metrics" });
    });
  });
}

/** One worker fails every attempt: six jobs wait for a retry, and one has failed for good. */
import assert from "node:assert/strict";
import { execute } from "../../cli/execute.ts";
import { PROCESS_WORLD } from "../../cli/process_world.ts";
import { groupCard, groupTable } from "../../cli/requests/failure_groups.ts";
import type { FailureGroup, FailureGroups, Job } from "../../sdk/typescript/client/api_types.ts";
import { type Json, only, protocolNode, type Workers } from "../support/protocol_node.ts";
import { twoWorkers, WORKERS } from "../support/sick_worker.ts";

const RETRYING = ["a", "b", "c", "d", "e", "f"];

async function setup() {
  const node = await protocolNode();
  const { submit, run } = twoWorkers(node.ask);
  await submit(RETRYING, 2);
  await run("sick", 6);
  await submit(["last"], 1);
  await run("sick", 1);
  const groups = async (query = "") =>
    (await node.ask<FailureGroups>(`GET /failures?${query}`)).failures;
  const cli = async (line: string) => {
    const lines: string[] = [];
    const code = await node.until(execute(line.split(" "), {
      ...PROCESS_WORLD,
      fetch: async (url, init) => await node.world.gateway.fetch(new Request(url, init)),
      status: null,
      print: (text) => void lines.push(text),
      complain: (text) => void lines.push(`stderr: ${text}`),
    }, { version: "1" }));
    assert.equal(code, 0, lines.join("\n"));
    return lines.join("\n").replaceAll(WORKERS.sick, "SICK");
  };
  return { ...node, run, groups, cli };
}

Deno.test("a sick worker stands out, also when the retries succeed elsewhere", async () => {
  const { ask, run, groups, cli } = await setup();
  await cli(`run-all --failure ${only(await groups("retrying=true")).id}`);
  await run("sound", 6);
  const { worker, attempts } = await ask<Job>("GET /job/a");
  assert.deepEqual([worker, ...attempts.map((one) => one.worker)], [
    WORKERS.sound,
    WORKERS.sick,
    WORKERS.sound,
  ]);
  assert.deepEqual((await ask<Workers>("GET /workers")).workers.map(({ recent }) => recent), [
    { attempts: 7, failed: 7, failing: true, lastFailedJobId: "last" },
    { attempts: 6, failed: 0, failing: false, lastFailedJobId: null },
  ]);
  assert.deepEqual(await groups("retrying=true"), []);
  assert.match(await cli("workers"), /0\/6[^]*FAILING WORKER.*\nSICK +sick-host +7\/7 +last\n\n/);
  assert.equal((await cli(`list --worker ${WORKERS.sick}`)).match(/resize/g)?.length, 7);
  assert.match(await cli("get a"), /WORKER +ERROR\n1 +error .* SICK +DiskError/);
  assert.match(await cli("failures"), /\(all on worker SICK\) DiskError: no space left$/);
  assert.match(await cli(`failure get ${only(await groups()).id}`), /WORKER +JOBS\nSICK +1\n/);
});

Deno.test("jobs that wait for a retry are a group of their own, also once they are due", async () => {
  const { ask, until, send, groups, cli } = await setup();
  await ask("POST /job/a/run");
  const failed = only(await groups());
  const { id, count, retrying, workers } = only(await groups("retrying=true&queue=images"));
  assert.deepEqual([failed.count, failed.retrying], [1, false]);
  assert.deepEqual([id, count, retrying, workers], [`${failed.id}~retrying`, 6, true, [{
    id: WORKERS.sick,
    count: 6,
  }]]);
  const { failure, retryingGroup } = await ask<Job>("GET /job/b");
  assert.deepEqual([failure, retryingGroup], [null, id]);
  assert.deepEqual(await groups("retrying=true&queue=image"), []);
  assert.equal((await until(send("GET /failures?retrying=true&dismissed=true"))).status, 400);
  assert.equal((await ask<Json>(`GET /jobs/matches?failure=${id}&state=retrying`)).total, 5);
  assert.match(await cli("failures"), /\nstderr: 6 jobs wait for a retry: add --retrying/);
  assert.match(await cli("failures --retrying"), /~retrying +6 /);
  assert.equal((await cli(`failed --failure ${id}`)).match(/2027.*DiskError/g)?.length, 6);

  await ask(`POST /failures/${id}/silence`, { for: "1h" });
  assert.notEqual((await ask<FailureGroup>(`GET /failures/${failed.id}`)).silence, null);
  assert.equal((await ask<Json>("POST /jobs/retry", { failure: failed.id })).matched, 1);
  assert.equal((await ask<Json>("POST /jobs/cancel", { failure: id })).done, 6);
  assert.deepEqual(await groups("retrying=true"), []);
});

Deno.test("a job that hasn't run shows the attempts that its worker's handler allows", async () => {
  const { workerOf, submit, job } = await protocolNode();
  await workerOf("worker-1", { handlers: [{ name: "greet", retry: { attempts: 7 } }] }).beat([]);
  const [plain, own] = [await submit(), await submit({ retry: { attempts: 2 } })];
  assert.deepEqual([(await job(plain.id)).maxAttempts, (await job(own.id)).maxAttempts], [7, 2]);
});

Deno.test("the jobs of worker-1 are not those of worker-12", async () => {
  const { workerOf, submit, ask } = await protocolNode();
  for (const id of ["worker-1", "worker-12"]) {
    await submit({ id });
    await workerOf(id).poll();
  }
  assert.equal(only((await ask<{ jobs: Job[] }>("GET /jobs?worker=worker-1")).jobs).id, "worker-1");
});

/** A worker ends one job of each key; those of keys that begin with `down` fail, and so do all if it `isSick`. */
async function tenantsAt(node: Awaited<ReturnType<typeof protocolNode>>, id: string) {
  const worker = node.workerOf(id, { leaseMs: 600_000 });
  await worker.beat([]);
  return async (keys: readonly string[], { isSick = false } = {}) => {
    for (const concurrencyKey of keys) {
      await node.submit({ concurrencyKey, retry: { attempts: 1 } });
      const end = isSick || concurrencyKey.startsWith("down")
        ? { kind: "failed", error: { name: "HttpError", message: "status 503" } }
        : { kind: "completed" };
      await worker.report(only(await worker.poll()), end);
    }
  };
}

const times = (count: number, ...keys: string[]) => Array(count).fill(keys).flat() as string[];

async function failingOf({ ask }: Pick<Awaited<ReturnType<typeof protocolNode>>, "ask">) {
  const { workers } = await ask<Workers>("GET /workers");
  return workers.filter(({ recent }) => recent.failing).map(({ id }) => id);
}

Deno.test("the outages of a few tenants are theirs, and not the worker's", async () => {
  const node = await protocolNode();
  const run = await tenantsAt(node, "lone");
  await run([...times(6, "down-a"), ...times(2, "down-b")]);
  assert.deepEqual(await failingOf(node), []);
  await (await tenantsAt(node, "second"))(times(8, "well"));
  assert.deepEqual(await failingOf(node), [], "the other worker has had no job of theirs");
  const { tenants, tenantCount, tenantSample } = only(
    (await node.ask<FailureGroups>("GET /failures")).failures,
  );
  assert.deepEqual([tenantCount, tenantSample, tenants], [2, 8, [
    { concurrencyKey: "down-a", count: 6 },
    { concurrencyKey: "down-b", count: 2 },
  ]]);
  const answer = await node.ask<Json>("GET /failures");
  assert.match(groupTable(answer), /\(tenants down-a, down-b\) HttpError/);
  assert.match(groupCard(only(answer["failures"] as Json[])), /TENANT +JOBS\ndown-a +6\n/);
});

Deno.test("a worker is failing if others succeed with its tenant, or it fails many tenants", async () => {
  const pair = await protocolNode();
  await (await tenantsAt(pair, "sick"))(times(6, "acme"), { isSick: true });
  await (await tenantsAt(pair, "sound"))(times(3, "acme"));
  assert.deepEqual(await failingOf(pair), ["sick"]);
  const lone = await protocolNode();
  await (await tenantsAt(lone, "sick"))([..."abcdef"], { isSick: true });
  assert.deepEqual(await failingOf(lone), ["sick"]);
});

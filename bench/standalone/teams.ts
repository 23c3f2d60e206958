/**
 * Teams: the speed of lists and counts for a team of a hundred jobs in a store with a million others, on both stores.
 *
 * The stores are filled in bulk, before the node starts. The team's jobs are spread evenly among the others, in several
 * queues, so that none of them is close to another. Each request is one page over HTTP, with the team's own key.
 * @module
 */
import { decodeFlow, draftOfFlow, encodeFlow } from "../../actors/flow/codec.ts";
import { draftOfJob } from "../../actors/job/codec.ts";
import { type JobTemplate, RETENTION_DEFAULT, TEMPLATE_DEFAULTS } from "../../actors/job/spec.ts";
import { decodeSchedule, draftOfSchedule, encodeSchedule } from "../../actors/schedule/codec.ts";
import { SCHEDULE_DEFAULTS } from "../../actors/schedule/spec.ts";
import { hashOfKey, newKeyText } from "../../services/keys/key_ring.ts";
import { actorId, shardOf } from "../../runtime/ids.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { fillStore, SHARDS } from "../orrery/fill_store.ts";
import { startRedis } from "../harness/redis.ts";
import { startNodeProcess } from "../orrery/node_process.ts";
import { quantile } from "../stats.ts";

const TEAM_JOBS = 100;
/** For this many jobs a team has one flow and one schedule. */
const JOBS_PER_PLAN = 20;
const VISITS = 20;
const TARGET_MS = 100;
const MONTH_MS = 30 * 86_400_000;

/** The requests, and the number of the team's items on the first page; null: it is no list. */
const REQUESTS: Readonly<Record<string, readonly [path: string, rows: number | null]>> = {
  "first page of jobs": ["/jobs", 50],
  "the same, oldest first": ["/jobs?order=oldest", 50],
  "of one state": ["/jobs?state=scheduled", 50],
  "of one handler": ["/jobs?name=report", 50],
  "of one tag": ["/jobs?tag=t7", 2],
  "of a state that none is in": ["/jobs?state=failed", 0],
  "of one state, handler and tag": ["/jobs?state=scheduled&name=report&tag=t7", 1],
  "counts": ["/jobs/counts", null],
  "flows": ["/flows", TEAM_JOBS / JOBS_PER_PLAN],
  "schedules": ["/schedules", TEAM_JOBS / JOBS_PER_PLAN],
};
/** The simultaneous requests of the dashboard's first page. */
const OVERVIEW = ["/jobs/counts", "/jobs?state=failed&limit=5", "/alerts?status=firing&limit=3"];

/** Returns the lines of a Markdown table. */
export async function measureTeams({ jobs }: { readonly jobs: number }): Promise<string[]> {
  const dir = await Deno.makeTempDir({ prefix: "orrery-bench-" });
  const redis = await startRedis();
  const key = newKeyText((count) => crypto.getRandomValues(new Uint8Array(count)));
  const config = `${dir}/cluster.json`;
  const team = { name: "team", sha256: hashOfKey(key), scopes: ["read"], namespaces: ["team"] };
  await Deno.writeTextFile(config, JSON.stringify({ security: { keys: [team] } }));
  try {
    const stores = [`sqlite:${dir}/orrery.db`];
    if (redis !== undefined) stores.push(`redis://127.0.0.1:${redis.port}`);
    const columns: Map<string, string>[] = [];
    for (const store of stores) {
      await fillStore(store, drafts(jobs));
      const node = await startNodeProcess(store, { more: ["--config", config] });
      columns.push(await timesOf(node.url, key).finally(() => node.stop("SIGKILL")));
    }
    const names = [...columns[0]?.keys() ?? []];
    return [
      `| a team of ${TEAM_JOBS} jobs beside ${jobs}, median (worst of ${VISITS}) | SQLite | Redis | target |`,
      "| --- | --- | --- | --- |",
      ...names.map((name) => {
        const [sqlite, redis = "–"] = columns.map((column) => column.get(name));
        return `| ${name} | ${sqlite} | ${redis} | ≤ ${TARGET_MS} ms |`;
      }),
    ];
  } finally {
    await redis?.stop();
    await Deno.remove(dir, { recursive: true });
  }
}

/** The other team's actors, and evenly among them this one's. */
function* drafts(jobs: number): Generator<Omit<Draft, "shard">> {
  const every = Math.floor(jobs / TEAM_JOBS);
  for (let at = 0; at < jobs; at++) {
    yield* thingsOf(at, `others-${at % 10}`);
    const own = (at + 1) / every;
    if (Number.isInteger(own) && own <= TEAM_JOBS) yield* thingsOf(own, `team.${own % 5}`);
  }
}

/** A job of a queue, and at intervals a flow that has ended and a paused schedule. */
function* thingsOf(at: number, queue: string): Generator<Omit<Draft, "shard">> {
  const nowMs = Date.now();
  const id = `${queue}-${at}`;
  const job = templateOf(at, queue);
  const spec = { ...job, runAtMs: nowMs + MONTH_MS, traceId: null, fingerprint: null };
  yield draftOfJob(spec, { id: actorId(id), nowMs });
  if (at % JOBS_PER_PLAN !== 0) return;
  const schedule = draftOfSchedule({
    ...SCHEDULE_DEFAULTS,
    rule: { kind: "every", everyMs: MONTH_MS },
    job,
  }, { id, nowMs });
  const paused = { ...decodeSchedule(stored(schedule)), state: "paused", wakeAtMs: null } as const;
  yield { ...schedule, ...encodeSchedule(paused) };
  const flow = draftOfFlow({
    nodes: [{ key: "a", edges: [], job, runAtMs: null, delayMs: 0 }],
    callback: null,
    onFailure: "fail",
    retention: RETENTION_DEFAULT,
    traceId: null,
    fingerprint: null,
  }, { id, nowMs });
  const ended = { state: "completed", nodes: "c", wakeAtMs: null, endedAtMs: nowMs } as const;
  yield { ...flow, ...encodeFlow({ ...decodeFlow(stored(flow)), ...ended }) };
}

function templateOf(at: number, queue: string): JobTemplate {
  const name = at % 3 === 0 ? "noop" : "report";
  return { ...TEMPLATE_DEFAULTS, name, payload: `{"n":${at}}`, queue, tags: [`t${at % 50}`] };
}

function stored(draft: Omit<Draft, "shard">) {
  return { ...draft, shard: shardOf(draft.id, SHARDS), version: 1 };
}

/** The time of each request; throws when a first page lacks the team's items. */
async function timesOf(url: URL, key: string): Promise<Map<string, string>> {
  const ask = async (path: string) => {
    const headers = { authorization: `Bearer ${key}` };
    return await (await fetch(new URL(path, url), { headers })).json() as Record<string, unknown>;
  };
  const times = new Map<string, string>();
  for (const [name, [path, rows]] of Object.entries(REQUESTS)) {
    const answer = await ask(path);
    const list = Object.values(answer).find(Array.isArray);
    if (rows !== null && list?.length !== rows) {
      throw new Error(`${path}: ${list?.length} instead of ${rows}`);
    }
    if (rows === null && answer["total"] !== TEAM_JOBS) throw new Error(`${path}: wrong counts`);
    times.set(name, await timed(() => ask(path)));
  }
  return times.set("the dashboard's overview", await timed(() => Promise.all(OVERVIEW.map(ask))));
}

async function timed(visit: () => Promise<unknown>): Promise<string> {
  const times: number[] = [];
  for (let visits = 0; visits < VISITS; visits++) {
    const begin = performance.now();
    await visit();
    times.push(performance.now() - begin);
  }
  return `${quantile(times, 0.5).toFixed(0)} ms (${Math.max(...times).toFixed(0)} ms)`;
}

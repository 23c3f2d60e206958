/** Work that this version or 0.10.0 has left at any commit is finished by the other one. */
import assert from "node:assert/strict";
import { pathToFileURL } from "node:url";
import { STORED_KINDS } from "../../actors/features.ts";
import { decodeJob, JOB_KIND } from "../../actors/job/codec.ts";
import { RELAY_HANDLER } from "../../actors/job/submitting/relay.ts";
import { KEPT_EVENT_KIND } from "../../actors/webhook/codec.ts";
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { everyActor } from "../../node/doctor/every_actor.ts";
import { checkRollback } from "../../node/doctor/rollback.ts";
import { makeWorld } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { MemoryStore } from "../../runtime/store/memory.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { faultOf } from "../../runtime/unreadable.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ask } from "../scenarios/mixed_traffic.ts";
import { MISUNDERSTOOD } from "../scenarios/upgrade.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { folderOfRelease, hasRelease } from "../support/previous_release.ts";
import { LONG } from "../support/test_length.ts";

const ignore = !await hasRelease("0.10.0");
const NEW = { makeWorld, TimeKeeper, STORED_KINDS };
const VERSIONS = { new: NEW, old: ignore ? NEW : await oldVersion() };
type Version = keyof typeof VERSIONS;

async function oldVersion(): Promise<typeof NEW> {
  const source = pathToFileURL(await folderOfRelease("0.10.0"));
  return {
    ...await import(`${source}/node/test_node/test_node.ts`),
    ...await import(`${source}/node/test_node/time_keeper.ts`),
    ...await import(`${source}/actors/features.ts`),
  };
}

const CONFIG = {
  queues: { ordered: { perKey: { ordered: true } }, narrow: { concurrency: 2 } },
  webhooks: { allowPrivate: true },
};
const ORDERED = { queue: "ordered", concurrencyKey: "k" } as const;
const UNIQUE = { unique: { key: "k" } } as const;
const SOON = { delay: "1s" } as const;
const ONCE = { retry: { attempts: 1 } } as const;

function decline(): never {
  throw Object.assign(new Error("declined"), { retryable: false });
}

const RUNS: Record<string, (ctx: HandlerContext, payload: never) => unknown> = {
  note: (_, payload) => payload,
  sleeps: (ctx) => ctx.sleep("20s"),
  naps: (ctx) => ctx.sleep("1s"),
  async books(ctx, undo: string | null) {
    await ctx.step("hold", () => null, { undo: { name: undo ?? "sleeps" } });
    decline();
  },
  calls: (ctx, name: string) => ctx.call(name, null, ONCE),
  async saga(ctx) {
    await ctx.step("hold", () => null, { undo: { name: "sleeps" } });
    await ctx.sleep("1h");
  },
  leaves: (ctx) => Promise.race([ctx.call("calls", "saga"), ctx.sleep("2s")]),
  failsFirst: (ctx) => ctx.attempt === 1 ? decline() : null,
  async submits(ctx, key: string) {
    const ordered = { ...ORDERED, concurrencyKey: key };
    const item = { ...ordered, collect: { wait: "2s" } };
    await ctx.submit("note", "plain", ordered);
    await ctx.step("stored", () => ctx.submit("note", "stored", ordered));
    await ctx.sleep("1s");
    await ctx.submit("note", "named", { ...ordered, id: `named-${key}` });
    await ctx.submit("note", "item 1", item);
    await ctx.submit("note", "item 2", item);
    await ctx.submit("note", "unique", { ...ordered, unique: { key } });
    await ctx.submit("note", "last", ordered);
  },
  async fansOut(ctx, base: string) {
    const retry = { attempts: 9, backoff: "fixed", base, max: base } as const;
    const options = { queue: "narrow", maxFailures: 1, concurrency: 5, retry };
    return (await ctx.callEach("flaky", [0, 1, 2, 3, 4, 5, 6], options)).completed;
  },
  flaky(ctx, item) {
    if (item === 0 && ctx.attempt === 1) throw new Error("down");
  },
  /** Handles one signal, and fails at a bad one. */
  async cart(ctx) {
    await ctx.sleep("1s");
    const body = await ctx.waitFor("add");
    return body === "bad" ? decline() : body;
  },
  ignores: (ctx) => ctx.attempt === 1 ? decline() : ctx.waitFor("add"),
};
const SUBMITTED = ["item 1", "item 2", "last", "named", "plain", "stored", "unique"];
const handlers = Object.entries(RUNS).map(([name, run]): JobDefinition<never> => ({ name, run }));

const CHANGES = ["apply", "renew", "acquire", "sweep"] as const;

/** One change of a store. */
interface Commit {
  readonly atMs: number;
  readonly session: number;
  readonly method: typeof CHANGES[number];
  readonly args: readonly unknown[];
}

/** A node on a virtual clock, whose store has got these commits from other nodes. */
async function start(version: Version, history: readonly Commit[] = []) {
  const commits = [...history];
  const { atMs: startMs = Date.parse("2027-01-10T12:00Z"), session: last = 0 } = history.at(-1) ??
    {};
  let session = 0;
  // Each start moves the store's clock beyond the session of the node before.
  const store = new MemoryStore({ wallMs: () => session * 3_600_000 }, { shards: 1 });
  const change = ({ method, args }: Pick<Commit, "method" | "args">) =>
    Reflect.apply(MemoryStore.prototype[method], store, args);
  for (const commit of history) {
    session = commit.session;
    await change(commit);
  }
  const objections = async () =>
    (await Array.fromAsync(checkRollback(store))).filter(({ level }) => level === "error")
      .map(({ message }) => message);
  const objected = (await objections()).join();
  session = last + 1;
  let nowMs = () => startMs;
  for (const method of CHANGES) {
    store[method] = (...args: unknown[]) => {
      const calls = method === "apply" ? (args[0] as unknown[]).map((one) => [[one]]) : [args];
      commits.push(...calls.map((args) => ({ atMs: nowMs(), session, method, args })));
      return change({ method, args });
    };
  }
  const errors: string[] = [];
  const log: Log = (level, message, fields) => {
    if (level === "error") errors.push(`${message} ${JSON.stringify(fields)}`);
  };
  const { makeWorld, TimeKeeper, STORED_KINDS } = VERSIONS[version];
  const config = version === "old" ? { ...CONFIG, defaults: "0.10" } : CONFIG;
  const boot = `boot-${session}` as InstanceId;
  const world = makeWorld({ handlers, config, store, startMs, boot, log });
  const time = new TimeKeeper(world, { patienceMs: 20_000 });
  nowMs = () => time.nowMs;
  await time.pass("1s");
  const all = (kind: string) => Array.fromAsync(everyActor(store, kind));
  const jobs = async (name: string) =>
    (await all(JOB_KIND)).reverse().map((stored) => ({ id: stored.id, ...decodeJob(stored) }))
      .filter(({ spec }) => spec.name === name);
  return {
    commits,
    all,
    jobs,
    pass: (span: string) => time.pass(span),
    async ask(line: string, body?: object, headers: Record<string, string> = {}) {
      const [method, path] = line.split(" ") as [string, string];
      const answer = await time.fetch(
        new Request(`http://localhost${path}`, {
          method,
          headers: { "content-type": "application/json", ...headers },
          body: body ? JSON.stringify(body) : null,
        }),
      );
      const text = await answer.text();
      assert.ok(answer.ok, `${line}: ${text}`);
      return text && JSON.parse(text);
    },
    states: async (name: string) => (await jobs(name)).map(({ state }) => state),
    /** The results of this handler's completed jobs, with each item of a list by itself. */
    results: async (name: string) =>
      (await jobs(name)).filter(({ state }) => state === "completed")
        .flatMap(({ result }) => JSON.parse(result)).sort(),
    /** What `orrery doctor --rollback` objects to. */
    objections,
    /** The same before the node started. */
    objected,
    /** Every record can be read, none stays due, and every job has ended and will be deleted. */
    async assertSettled() {
      assert.deepEqual(errors, []);
      for (const kind of Object.keys(STORED_KINDS)) {
        for (const stored of await all(kind)) {
          const { id, index: { wakeAtMs, expireAtMs } } = stored;
          assert.equal(faultOf(STORED_KINDS, stored), null);
          assert.ok((wakeAtMs ?? Infinity) > time.nowMs - 10_000, `${id} stays due`);
          if (kind !== JOB_KIND) continue;
          const { state, spec } = decodeJob(stored);
          assert.notEqual(expireAtMs, null, `${spec.name} ${id} is ${state} for ever`);
          if (spec.name === RELAY_HANDLER) assert.equal(state, "completed");
        }
      }
    },
  };
}

type Node = Awaited<ReturnType<typeof start>>;

interface Scenario {
  /** The requests that the first version answers. */
  begin(node: Node): Promise<unknown>;
  /** How long it could go on after them. */
  readonly lasts: string;
  /** Shows that the new version has come to the state in question. */
  readonly stores: RegExp;
  /** On the version that takes over. */
  finish(node: Node): Promise<unknown>;
}

const signal = (body: string, name = "cart") => ({
  name,
  ...UNIQUE,
  signal: { name: "add", body },
});

const addItem = ({ ask }: Node, name: string, payload: string) => {
  const item = { name, payload, collect: { wait: "5s" }, tags: [payload[0]] };
  return ask("POST /job", item, { "idempotency-key": name + payload });
};

const SCENARIOS: Record<string, Scenario> = {};

for (const [kind, key] of Object.entries({ ordered: ORDERED, unique: UNIQUE })) {
  SCENARIOS[`a job behind the undo of its ${kind} key`] = {
    async begin({ ask, pass }) {
      await ask("POST /job", { name: "books", ...key });
      await pass("1s");
      await ask("POST /job", { name: "note", payload: "next", ...key });
    },
    lasts: "30s",
    stores: kind === "unique" ? /followsStopping/ : /"leave"/,
    async finish({ pass, results, states }) {
      await pass("15m");
      assert.deepEqual([await states("sleeps"), await results("note")], [["completed"], ["next"]]);
    },
  };
  SCENARIOS[`the children that the holder of the ${kind} key leaves`] = {
    begin: ({ ask }) => ask("POST /job", { name: "leaves", ...key, ...SOON }),
    lasts: "30s",
    stores: /"C":\[\d+,"/,
    async finish({ ask, pass, results }) {
      await pass("2m");
      await ask("POST /job", { name: "note", payload: "next", ...key });
      await pass("15m");
      assert.deepEqual(await results("note"), ["next"]);
    },
  };
}

SCENARIOS["the child of a retried job that waits for its turn"] = {
  async begin({ ask, pass }) {
    await ask("POST /job", { name: "calls", payload: "failsFirst", id: "parent", ...ORDERED });
    await ask("POST /job", { name: "sleeps", ...ORDERED });
    await pass("1s");
    await ask("POST /job/parent/retry", {});
  },
  lasts: "30s",
  stores: /holdsChildren/,
  async finish({ pass, states }) {
    await pass("25m");
    for (const name of ["calls", "failsFirst"]) assert.deepEqual(await states(name), ["completed"]);
  },
};

SCENARIOS["jobs and items that a handler submits to an ordered key"] = {
  begin: ({ ask }) => ask("POST /job", { name: "submits", payload: "k", ...SOON }),
  lasts: "10s",
  stores: /"place":\["named-k"/,
  async finish({ pass, results }) {
    await pass("15m");
    assert.deepEqual(await results("note"), SUBMITTED);
  },
};

SCENARIOS["lists of items with different options, which their client repeats"] = {
  async begin(node) {
    for (const item of ["a1", "b1", "a2"]) await addItem(node, "note", item);
    await addItem(node, "remote", "a1");
  },
  lasts: "10s",
  stores: /remote%2Blist/,
  async finish(node) {
    for (const item of ["a1", "b1", "a2", "b2"]) await addItem(node, "note", item);
    await node.pass("1m");
    const worker = { id: "w", handlers: [{ name: "remote" }] };
    const poll = { number: 1, free: 9, waitMs: 1_000 };
    const { attempts: [{ token, payload }] } = await node.ask("POST /work", { worker, poll });
    await node.ask("POST /work", {
      worker,
      reports: [{ token, kind: "completed", result: payload }],
    });
    await node.pass("15m");
    assert.deepEqual(await node.results("note"), ["a1", "a2", "b1", "b2"]);
    assert.deepEqual(await node.results("remote"), ["a1"]);
  },
};

SCENARIOS["a fan-out whose items wait for a retry"] = {
  begin: ({ ask }) => ask("POST /job", { name: "fansOut", payload: "70s", ...SOON }),
  lasts: "80s",
  stores: /"M":\d/,
  async finish({ pass, results }) {
    await pass("15m");
    assert.deepEqual(await results("fansOut"), [7]);
  },
};

SCENARIOS["the id, the key and the far deadline of a purged job"] = {
  async begin({ ask }) {
    await ask("POST /job", { name: "note", id: "j", ...UNIQUE, delay: "1h", expires: "1h" });
    await ask("DELETE /job/j");
    await ask("POST /job/j/purge");
  },
  lasts: "2m",
  stores: /tombstone/,
  async finish({ all, ask, pass, results }) {
    await ask("POST /job", { name: "note", payload: "again", id: "j", ...UNIQUE, delay: "3m" });
    await pass("3h");
    assert.deepEqual(await results("note"), ["again"]);
    assert.deepEqual((await all("deadline")).filter(({ index }) => index.expireAtMs === null), []);
  },
};

SCENARIOS["a far deadline that looks for its job"] = {
  async begin({ ask }) {
    await ask("POST /job", { name: "nobody", id: "waits", expires: "2h" });
  },
  lasts: "2m",
  stores: /deadline/,
  async finish({ all, ask, pass }) {
    await pass("3h");
    assert.equal((await ask("GET /job/waits")).error.name, "JobExpired");
    const left = (await all("deadline")).filter(({ index }) => index.expireAtMs === null);
    assert.deepEqual(left, []);
  },
};

SCENARIOS["a flow with an expired job, and a schedule"] = {
  async begin({ ask }) {
    const jobs = [{ key: "late", job: { name: "nobodys", expires: "2s" } }];
    await ask("POST /flow", { jobs, callback: { name: "sleeps" } });
    const job = { name: "note", payload: "fired", priority: 2 };
    await ask("POST /schedule", { id: "s", cron: "1 12 * * *", job });
  },
  lasts: "70s",
  stores: /"expired":\[0\][^]*ownOptions|ownOptions[^]*"expired":\[0\]/,
  async finish({ pass, results, states }) {
    await pass("15m");
    assert.deepEqual([await states("sleeps"), await results("note")], [["completed"], ["fired"]]);
  },
};

SCENARIOS["the signals behind one that fails its job"] = {
  async begin({ ask, pass }) {
    await ask("POST /jobs", ["tea", "bad", "jam"].map((body) => signal(body)));
    await pass("100ms");
  },
  lasts: "5s",
  stores: /"successor"/,
  async finish({ ask, jobs, pass, results }) {
    await pass("15m");
    // A job that has failed on 0.10.0 keeps the rest until it is retried.
    for (const { id, waits } of await jobs("cart")) {
      if (waits?.mailbox.length) await ask(`POST /job/${id}/retry`, { fromStart: true });
    }
    await pass("15m");
    assert.deepEqual(await results("cart"), ["jam", "tea"]);
  },
};

/** The scenario's history on one version, up to each commit that follows its requests. Short runs take a few. */
async function historiesOf(version: Version, { begin, lasts, stores }: Scenario) {
  const node = await start(version);
  await begin(node);
  const from = node.commits.length;
  await node.pass(lasts);
  const { commits } = node;
  const text = JSON.stringify(commits).replaceAll("\\", "");
  if (version === "new") assert.ok(stores.test(text), `nothing stored has ${stores}`);
  const histories = Array.from(
    { length: commits.length - from + 1 },
    (_, at) => commits.slice(0, from + at),
  ).filter((history, at) => at === 0 || history.at(-1)!.method === "apply");
  const stride = LONG ? 1 : Math.ceil(histories.length / 4);
  return histories.filter((_, at) => at % stride === 0);
}

/** Follows the doctor's advice for ended jobs that had left children at work. */
async function purgeNamed({ all, ask, pass }: Node, objected: string) {
  for (const { id, index } of await all(JOB_KIND)) {
    if (index.expireAtMs !== null || !objected.split(/[ ,]/).includes(id)) continue;
    const purge = () => ask(`POST /job/${encodeURIComponent(id)}/purge`);
    // On this version, the first request has the job look for its children again.
    await purge().catch(() => pass("1s").then(purge));
  }
}

const ROUTES = {
  "a rollback": ["new", "old"],
  "an upgrade": ["old", "new"],
  "a rollback and an upgrade": ["new", "old", "new"],
} as const;

for (const [title, scenario] of Object.entries(SCENARIOS)) {
  for (const [route, [first, ...others]] of Object.entries(ROUTES)) {
    Deno.test(`${route} with ${title}`, { ignore }, async () => {
      for (const history of await historiesOf(first, scenario)) {
        let node = await start(others[0], history);
        const { objected } = node;
        if (others[1]) node = await start(others[1], node.commits);
        try {
          await scenario.finish(node);
          await purgeNamed(node, objected);
          await node.assertSettled();
        } catch (cause) {
          throw new Error(`it was taken over after ${history.length} commits`, { cause });
        }
      }
    });
  }
}

/** A new node with a job that has ended, and keeps the signal "tea". */
async function nodeWithKeeper() {
  const node = await start("new");
  const { id } = await node.ask("POST /job", signal("tea", "ignores"));
  await node.pass("1m");
  return { ...node, id };
}

Deno.test("the doctor names a job that keeps signals until it is retried", { ignore }, async () => {
  const { ask, commits, id, objections, pass } = await nodeWithKeeper();
  assert.match((await objections()).join(), new RegExp(`signals.*: ${id}$`));
  await ask("PUT /queue/default", { paused: true });
  await ask(`POST /job/${id}/retry`, {});
  await pass("1s");
  assert.deepEqual(await objections(), []);
  const old = await start("old", commits);
  await old.ask("PUT /queue/default", { paused: false });
  await old.pass("1m");
  assert.deepEqual(await old.results("ignores"), ["tea"]);
  await old.assertSettled();
});

Deno.test("a job that 0.10.0 has retried no longer keeps its signals", { ignore }, async () => {
  const { commits, id } = await nodeWithKeeper();
  const old = await start("old", commits);
  await old.ask("PUT /queue/default", { paused: true });
  await old.ask(`POST /job/${id}/retry`, {});
  const node = await start("new", old.commits);
  assert.deepEqual(await node.objections(), []);
  await node.ask("PUT /queue/default", { paused: false });
  await node.pass("1m");
  assert.deepEqual(await node.results("ignores"), ["tea"]);
  await node.assertSettled();
});

/** A new node whose webhook has just delivered the event of the job "first". */
async function nodeWithWebhook() {
  const subjects: string[] = [];
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, async (request) => {
    subjects.push((await request.json()).subject);
    return new Response(null);
  });
  const node = await start("new");
  const url = `http://127.0.0.1:${server.addr.port}`;
  await node.ask("POST /webhook", { id: "in", url, states: ["completed"] });
  await node.ask("POST /job", { name: "note", id: "first" });
  await untilDelivered(node);
  return { ...node, subjects, [Symbol.asyncDispose]: () => server.shutdown() };
}

async function untilDelivered({ ask, pass }: Node) {
  await pass("100ms");
  await eventually(async () => {
    await pass("1ms");
    return (await ask("GET /webhook/in")).waiting === 0 || undefined;
  }, { what: "the delivery", everyMs: 2 });
}

for (const isPaused of [false, true]) {
  Deno.test(`a rollback leaves ${isPaused ? "a paused" : "an idle"} webhook at rest`, {
    ignore,
  }, async () => {
    await using node = await nodeWithWebhook();
    if (isPaused) await node.ask("POST /webhook/in/pause");
    assert.deepEqual(await node.objections(), []);
    const old = await start("old", node.commits);
    await old.pass("2m");
    await old.assertSettled();
    assert.deepEqual(node.subjects, ["first"]);
  });
}

Deno.test("0.10.0 delivers the events that wait, and an upgrade lets them expire", {
  ignore,
}, async () => {
  await using node = await nodeWithWebhook();
  await node.ask("POST /webhook/in/pause");
  await node.ask("POST /job", { name: "note", id: "second" });
  await node.pass("1s");
  assert.match((await node.objections()).join(), /webhook/);
  await node.pass("2m");
  assert.deepEqual(await node.objections(), []);
  const old = await start("old", node.commits);
  await old.pass("2m");
  assert.deepEqual(node.subjects, ["first"]);
  await old.ask("POST /webhook/in/resume");
  await untilDelivered(old);
  await old.assertSettled();
  const again = await start("new", old.commits);
  await again.ask("POST /job", { name: "note", id: "third" });
  await untilDelivered(again);
  await again.pass("2m");
  assert.deepEqual(node.subjects, ["first", "second", "third"]);
  const events = await again.all(KEPT_EVENT_KIND);
  assert.deepEqual(events.map(({ index }) => index.expireAtMs !== null), [true, true, true]);
});

Deno.test("the doctor names a deleted webhook until its events expire", { ignore }, async () => {
  await using node = await nodeWithWebhook();
  await node.ask("DELETE /webhook/in");
  assert.match((await node.objections()).join(), /webhook/);
  await node.pass("2m");
  assert.deepEqual(await node.objections(), []);
  const old = await start("old", node.commits);
  await old.pass("2m");
  await old.assertSettled();
});

Deno.test("a node of each version, in one cluster, finishes what the other one begins", {
  ignore: ignore || !await hasRedis(),
}, async () => {
  const source = await folderOfRelease("0.10.0");
  await using rig = await ClusterRig.start(["old", "new"], {
    config: { queues: CONFIG.queues },
    sourceOf: (name) => name === "old" ? source : undefined,
  });
  await rig.untilBalanced();
  const urls = rig.nodes.map(({ process }) => process.url);
  const clients = urls.map((url) => createClient({ url }));
  const workers = urls.map((url, at) => {
    // Its wait lasts long enough for a check for deadlocks.
    const run = async () => await (await clients[at]!.submit("note", 1, { delay: "3s" })).result();
    const all = [...handlers, { name: `awaits-${at}`, run }];
    const queues = ["default", "ordered", "narrow"];
    const logger = { warn() {}, error() {} };
    return createWorker({ url, handlers: all, queues, concurrency: 20, logger });
  });
  await using stack = new AsyncDisposableStack();
  for (const worker of workers) stack.defer(() => worker.stop());
  await Promise.all(workers.map((worker) => worker.start()));
  const through = (at: number) => clients[at % 2]!;
  const resultOf = async (job: Promise<{ result(): Promise<unknown> }>) => (await job).result();
  /** The results of all jobs of `note` that this filter finds, once there are so many. */
  const noted = (filter: string, count: number) =>
    eventually(async () => {
      const { jobs } = await ask(rig.anyone, `GET /jobs?name=note&state=completed&${filter}`);
      const ids = (jobs as { id: string }[]).map(({ id }) => id);
      const results = (await Promise.all(ids.map((id) => through(0).job(id).result()))).flat();
      return results.length >= count ? results.sort() : undefined;
    }, { what: `the jobs of ${filter}`, everyMs: 500 });

  // Each round has keys of its own, so the rounds fall on the shards of both nodes.
  await Promise.all(Array.from({ length: 8 }, async (_, round) => {
    const [one, other, key] = [through(round), through(round + 1), `key-${round}`];
    await one.submit("submits", key);
    for (const [at, item] of ["a1", "b1", "a2", "b2"].entries()) {
      const options = { collect: { key, wait: "2s" }, tags: [`list-${key}`, item[0]!] };
      for (const client of [through(round + at), through(round + at + 1)]) {
        await client.submit("note", item, { ...options, idempotencyKey: key + item });
      }
    }
    const undone = `undone-${round}`;
    for (const keys of [{ ...ORDERED, concurrencyKey: undone }, { unique: { key: undone } }]) {
      await assert.rejects(resultOf(one.submit("books", "naps", keys)), /declined/);
      assert.equal(await resultOf(other.submit("note", "next", keys)), "next");
    }
    assert.equal(await resultOf(one.submit(`awaits-${round % 2}`, null)), 1);
    if (round < 3) assert.equal(await resultOf(one.submit("fansOut", "1s")), 7);
    assert.deepEqual(await noted(`queue=ordered&concurrencyKey=${key}`, 7), SUBMITTED);
    assert.deepEqual(await noted(`tag=list-${key}`, 4), ["a1", "a2", "b1", "b2"]);
  }));
  const lines = rig.nodes.flatMap(({ process }) => process.lines);
  assert.deepEqual(lines.filter(({ event, code }) => MISUNDERSTOOD.test(`${event} ${code}`)), []);
});

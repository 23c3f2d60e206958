/**
 * ClientCases: the client's calls, and what it repeats when answers are lost.
 * @module
 */
import assert from "node:assert/strict";
import type { Balancer, Seen } from "./balancer.ts";
import type { Program } from "./program.ts";
import { AWKWARD, FAIL, KEYS, type Scene, step, UNTIL_STOPPED, value } from "./scene.ts";

/** The cases of a language run one after another, with one client and one worker. */
export interface ClientScene {
  readonly scene: Scene;
  readonly client: Program;
  readonly balancer: Balancer;
}

async function ok<Value = string>({ client }: ClientScene, call: object): Promise<Value> {
  const answer = await client.call(call);
  assert.deepEqual(Object.keys(answer), ["ok"], Deno.inspect(answer));
  return answer.ok as Value;
}

function job({ scene }: ClientScene, handler: string, payload: unknown, options: object = {}) {
  return { name: scene.name(handler), payload, queue: scene.queue, ...options };
}

function submit(...args: Parameters<typeof job>): Promise<string> {
  return ok(args[0], { call: "submit", ...job(...args) });
}

/**
 * Drops the next answer that isn't a 503. Returns a count of the requests of its kind since, without those whose client
 * got a 503 or 504: a node that stalls on a busy machine answers so, and the client must then ask again.
 */
function dropNextAnswer({ balancer }: ClientScene): () => number {
  const from = balancer.seen.length;
  const ofItsKind = () =>
    balancer.seen.slice(from).filter(({ method, path }, _, [first]) =>
      method === first!.method && path === first!.path
    );
  const unavailable = new Set<Seen>();
  let dropped: Seen | undefined;
  balancer.drops = (request, _, status) => {
    if (status !== 503 && ofItsKind().includes(request)) dropped ??= request;
    if (request !== dropped && (status === 503 || status === 504)) unavailable.add(request);
    return request === dropped;
  };
  return () => ofItsKind().filter((request) => !unavailable.has(request)).length;
}

async function countWith({ scene }: ClientScene, payload: string): Promise<number> {
  return (await scene.jobs()).filter((job) => job.payload === payload).length;
}

const TOGETHER = 40;

/** Submits jobs at once, one of them invalid, and awaits their results at once. Returns the paths of the requests. */
async function submitAndAwaitTogether(at: ClientScene, label: string): Promise<string[]> {
  const from = at.balancer.seen.length;
  // A first job that goes alone stalls, so the others pile up at any speed, and have to overtake it.
  const batch = Promise.withResolvers<void>();
  at.balancer.holds = ({ path }) => {
    if (path === "/jobs/batch") batch.resolve();
    return path === "/job" ? batch.promise : undefined;
  };
  const together = (jobs: object[]) => ok<{ ok: string }[]>(at, { call: "together", jobs });
  const submitted = await together(Array.from({ length: TOGETHER + 1 }, (_, n) => ({
    call: "submit",
    ...job(at, "echo", `${label} ${n}`, n === TOGETHER ? { priority: 99 } : { delayMs: 200 }),
  })));
  assert.deepEqual(submitted.pop(), { error: "refused", status: 400 });
  const results = await together(submitted.map(({ ok: id }) => ({ call: "result", id })));
  assert.deepEqual(results, submitted.map((_, n) => ({ ok: `${label} ${n}` })));
  assert.equal(await countWith(at, `${label} ${TOGETHER - 1}`), 1);
  return at.balancer.seen.slice(from).map(({ path }) => path);
}

export const CLIENT_CASES: Record<string, (at: ClientScene) => Promise<void>> = {
  async "the client submits a job and waits for its result"(at) {
    const id = await submit(at, "echo", AWKWARD);
    assert.deepEqual(await ok(at, { call: "result", id }), AWKWARD);
    const { name, queue, state } = await ok<Record<string, string>>(at, { call: "get", id });
    assert.deepEqual([name, queue, state], [at.scene.name("echo"), at.scene.queue, "completed"]);
  },

  async "the client passes options, and ids with a slash"(at) {
    const id = `${at.scene.queue}/own:1+2`;
    assert.equal(await submit(at, "echo", 1, { id, priority: 7, delayMs: 600_000 }), id);
    const { state, priority, runAt } = await at.scene.job(id);
    assert.deepEqual([state, priority], ["scheduled", 7]);
    assert.ok(Math.abs(Date.parse(runAt) - Date.now() - 600_000) < 100_000);
    assert.equal((await ok<{ id: string }>(at, { call: "get", id })).id, id);
    const again = await at.client.call({ call: "submit", ...job(at, "echo", 1, { id }) });
    assert.deepEqual(again, { error: "refused", status: 409 });
  },

  async "the client reports refusals, and jobs that didn't complete"(at) {
    const missing = await at.client.call({ call: "get", id: "missing" });
    assert.deepEqual(missing, { error: "refused", status: 404 });
    const actions = [{ op: "log", text: "läuft" }, { ...FAIL, retryable: false }];
    const id = await submit(at, "script", { do: actions });
    const failed = await at.client.call({ call: "result", id });
    assert.deepEqual(failed, { error: "not-completed", state: "failed" });
    assert.match((await ok<string[]>(at, { call: "logs", id }))[0]!, /Z läuft$/);
    await ok(at, { call: "retry", id });
    await at.scene.reach(id, ({ attempts }) => attempts.length === 2);
  },

  async "the client cancels a job"(at) {
    const id = await submit(at, "script", { do: [UNTIL_STOPPED] });
    await ok(at, { call: "cancel", id });
    const cancelled = await at.client.call({ call: "result", id });
    assert.deepEqual(cancelled, { error: "not-completed", state: "cancelled" });
  },

  async "the client submits many jobs, with an outcome for each"(at) {
    const id = await submit(at, "echo", "first");
    const jobs = [{}, { id }, { priority: 99 }, { uniqueKey: at.scene.name("many") }, {}]
      .map((options) => job(at, "echo", "many", options));
    const kinds = await ok(at, { call: "submitMany", jobs });
    assert.deepEqual(kinds, ["accepted", "exists", "refused", "accepted", "accepted"]);
    assert.equal(await countWith(at, "many"), 3);
  },

  async "many unique jobs share requests"(at) {
    const paths: string[] = [];
    at.balancer.drops = ({ path }) => {
      paths.push(path);
      return false;
    };
    const jobs = [..."abac"].map((key) =>
      job(at, "echo", "keyed", { uniqueKey: at.scene.name(`keyed-${key}`), delayMs: 600_000 })
    );
    const kinds = await ok(at, { call: "submitMany", jobs });
    assert.deepEqual(kinds, ["accepted", "accepted", "refused", "accepted"]);
    // A slow node may stop early, and then gets the rest in a second one.
    assert.ok(paths.length <= 2 && paths.every((path) => path === "/jobs/batch"), paths.join());
  },

  async "concurrent calls share requests, and each has its own outcome"(at) {
    const paths = await submitAndAwaitTogether(at, "together");
    assert.ok(paths.includes("/jobs/batch") && paths.length < TOGETHER, paths.join());
    assert.deepEqual(paths.filter((path) => path.startsWith("/job/")), []);
  },

  async "a batch whose answer is lost creates each job once"(at) {
    let batches = 0;
    at.balancer.drops = ({ path }) => path === "/jobs/batch" && batches++ === 0;
    await submitAndAwaitTogether(at, "dropped");
    assert.ok(batches > 0);
  },

  async "a submission whose answer is lost creates one job"(at) {
    const uniqueKey = at.scene.name("lost");
    for (const options of [{}, { id: uniqueKey }, { uniqueKey, delayMs: 600_000 }]) {
      const payload = `lost ${Object.keys(options)}`;
      const requests = dropNextAnswer(at);
      const id = await submit(at, "echo", payload, options);
      assert.equal((await at.scene.job(id)).payload, payload);
      assert.deepEqual([requests(), await countWith(at, payload)], [2, 1]);
    }
  },

  async "a unique job that has ended before the repetition of its submission runs once"(at) {
    const { balancer, scene } = at;
    const requests = dropNextAnswer(at);
    const { drops } = balancer;
    balancer.drops = (request, answer, status) => {
      if (!drops(request, answer, status)) return false;
      const ended = scene.ends(JSON.parse(answer).id).then(() => {});
      balancer.holds = () => ended;
      return true;
    };
    const id = await submit(at, "echo", "ended", { uniqueKey: scene.name("ended") });
    balancer.holds = () => {};
    assert.equal((await scene.job(id)).state, "completed");
    assert.deepEqual([requests(), await countWith(at, "ended")], [2, 1]);
  },

  async "a job that is purged before the repetition of its submission isn't created again"(at) {
    const { balancer, scene } = at;
    const requests = dropNextAnswer(at);
    const { drops } = balancer;
    balancer.drops = (request, answer, status) => {
      if (!drops(request, answer, status)) return false;
      const { id } = JSON.parse(answer);
      const purged = scene.ends(id).then(async () =>
        void await scene.api("POST", `/job/${id}/purge`)
      );
      balancer.holds = () => purged;
      return true;
    };
    await submit(at, "echo", "purged");
    balancer.holds = () => {};
    assert.deepEqual([requests(), await countWith(at, "purged")], [2, 0]);
  },

  async "many submissions whose answer is lost create each job once"(at) {
    const requests = dropNextAnswer(at);
    const jobs = [{}, { id: at.scene.name("bulk") }, {}].map((own) => job(at, "echo", "bulk", own));
    assert.deepEqual(await ok(at, { call: "submitMany", jobs }), jobs.map(() => "accepted"));
    assert.deepEqual([requests(), await countWith(at, "bulk")], [2, 3]);
  },

  async "cancel is repeated after a lost answer, and retry only after a 503"(at) {
    const id = await submit(at, "unserved", null);
    const cancels = dropNextAnswer(at);
    await ok(at, { call: "cancel", id });
    assert.equal(cancels(), 2);

    const retries = dropNextAnswer(at);
    assert.deepEqual(await at.client.call({ call: "retry", id }), { error: "unreachable" });
    assert.equal(retries(), 1);

    await ok(at, { call: "cancel", id });
    const statuses = [503, 429];
    at.balancer.refuses = () => statuses.shift();
    await ok(at, { call: "retry", id });
    assert.deepEqual([statuses, (await at.scene.job(id)).state], [[], "pending"]);
  },

  async "a signal is delivered once, after a lost answer or with the same key"(at) {
    const id = await submit(at, "unserved", null);
    const signal = { call: "signal", id, name: "paid:v1+a", payload: AWKWARD };
    const requests = dropNextAnswer(at);
    await ok(at, signal);
    assert.equal(requests(), 2);
    const keyed = { ...signal, payload: 2, idempotencyKey: "once" };
    await ok(at, keyed);
    await ok(at, keyed);
    const reused = await at.client.call({ ...keyed, payload: 3 });
    assert.deepEqual(reused, { error: "refused", status: 422 });
    const { signals } = await ok<{ signals: { body: unknown }[] }>(at, { call: "timeline", id });
    assert.deepEqual(signals.map(({ body }) => body), [AWKWARD, 2]);
    await ok(at, { call: "cancel", id });
    assert.deepEqual(await at.client.call(signal), { error: "refused", status: 409 });
  },

  async "the timeline has a job's steps and waits in order"(at) {
    const actions = [{ op: "step", name: "a", do: [] }, { op: "wait", kind: "sleep", ms: 1 }];
    const id = await submit(at, "script", { do: actions });
    await ok(at, { call: "result", id });
    type Entry = Record<string, string>;
    const { entries } = await ok<{ entries: Entry[] }>(at, { call: "timeline", id });
    assert.deepEqual(
      entries.map(({ kind, name, state }) => `${kind} ${name} ${state}`),
      ["step a completed", "sleep sleep completed"],
    );
  },

  async "an observer gets jobs and timelines, and is refused results at once"(at) {
    const observer = { ...at, client: at.scene.client({ key: KEYS.observer }) };
    const ids = {
      completed: await submit(at, "script", { do: [step("a", value(1))] }),
      failed: await at.scene.script([FAIL], { retry: { attempts: 1 } }),
      scheduled: await submit(at, "echo", 1, { delayMs: 600_000 }),
    };
    for (const [state, id] of Object.entries(ids)) {
      await at.scene.reach(id, (job) => job.state === state);
      assert.equal((await ok<{ state: string }>(observer, { call: "get", id })).state, state);
      const timeline = await ok<{ valuesHidden?: true }>(observer, { call: "timeline", id });
      assert.equal(timeline.valuesHidden, true);
      assert.deepEqual(await observer.client.call({ call: "result", id }), {
        error: "refused",
        status: 403,
      });
    }
  },

  // The last case: the client remembers for a while that these routes are missing.
  async "concurrent calls work behind a proxy that has no routes for them"(at) {
    at.balancer.refuses = ({ path }) => /^\/jobs\/(batch|wait)/.test(path) ? 404 : undefined;
    await submitAndAwaitTogether(at, "alone");
  },
};

/**
 * Reasons: the ways to make the subject wait, and how to lift them all.
 * @module
 */
import type { HandlerContext } from "../../../handler/define.ts";
import type { Promises } from "./promises.ts";
import {
  expect,
  HOUR_MS,
  isExhausted,
  isOpen,
  jobFor,
  KEY,
  pathOf,
  type Program,
  QUEUE,
  type Scene,
} from "./scene.ts";
import { type Json, SLOTS } from "./site.ts";

export interface Reason {
  /** Two reasons with a common word can't hold at once. */
  readonly excludes?: readonly string[];
  /** Options of the subject that keep it from its first start. */
  readonly job?: Json;
  /** Further retry rules of the subject. */
  readonly retry?: Json;
  /** Its handler does this. */
  readonly wait?: (ctx: HandlerContext, scene: Scene) => unknown;
  /** Runs the jobs that must have begun before anything is held back. */
  readonly prepare?: (scene: Scene) => Promise<unknown>;
  /** Holds back the subject's queue, key or handler. */
  readonly hold?: (scene: Scene) => Promise<unknown>;
  /** It depends on a job with these options. */
  readonly flow?: { readonly upfront: boolean; readonly parent: Json };
  readonly isOrdered?: true;
}

const ASIDE = { name: "side", queue: "shop.side" };
const FAILING = { ...ASIDE, retry: { attempts: 1 }, payload: { role: "parent", note: "fails" } };
const HOURLY = { attempts: 9, backoff: "fixed", base: "1h", max: "1h", jitter: 0 } as const;
const UNIQUE = { key: "u", onConflict: "queue-one" };
const THROTTLE = { key: "t", every: "1h" };
const WORKER = { id: "w", leaseMs: HOUR_MS, handlers: [{ name: "remote" }] };

const add = (scene: Scene, role: string, options: Json = {}) =>
  scene.ask("POST /job", jobFor(role, { id: role, ...options }));

function fail(scene: Scene): void {
  if (!scene.isMended) throw new Error("it fails as planned");
}

/** `name` is that of the queue, handler or tenant. A pause without `lift` ends after an hour. */
function pause(
  name: `${string} ${string}`,
  line: string,
  body: Json,
  lift?: [string, Json],
): Reason {
  return {
    async hold(scene) {
      scene.pauses.set(name, lift ? Infinity : scene.site.nowMs + HOUR_MS);
      if (lift) scene.lifts.push(lift);
      await scene.ask(line, body);
    },
  };
}

function limit(settings: Json, lifted: Json, role: string): Reason {
  return {
    async hold(scene) {
      scene.lifts.push([`PUT /queue/${QUEUE}`, lifted]);
      await scene.ask(`PUT /queue/${QUEUE}`, settings);
      await add(scene, role, { id: undefined, concurrencyKey: "perKey" in settings ? KEY : "bob" });
    },
  };
}

const SET = `PUT /queue/${QUEUE}`;
const named = (kind: string, name: string, terms: Json) =>
  pause(`pause ${name}`, `POST /${kind}/pause`, terms, [`POST /${kind}/resume`, terms]);

export const REASONS: Readonly<Record<string, Reason>> = {
  "time": { job: { delay: "1h" }, excludes: ["time"] },
  "parent": {
    flow: { upfront: true, parent: { delay: "1h", concurrencyKey: KEY } },
    excludes: ["flow"],
  },
  "failed parent": { flow: { upfront: true, parent: FAILING }, excludes: ["flow"] },
  "flow": { job: {}, flow: { upfront: false, parent: { delay: "1h" } }, excludes: ["flow", "id"] },
  "failed flow": { job: {}, flow: { upfront: false, parent: FAILING }, excludes: ["flow", "id"] },
  "turn": { isOrdered: true },
  "signal for its key": {
    job: { unique: { key: "u" }, signal: { name: "news", body: 1 }, delay: "1h" },
    excludes: ["id", "time", "flow"],
  },
  "unique key": {
    job: { unique: UNIQUE },
    prepare: (scene) => add(scene, "holder", { unique: UNIQUE, concurrencyKey: KEY }),
    excludes: ["id"],
  },
  "debounce": {
    job: { debounce: { key: "d", wait: "1h", maxWait: "2h" } },
    excludes: ["id", "time", "flow"],
  },
  "throttle": {
    job: { throttle: THROTTLE },
    prepare: (scene) => add(scene, "earlier", { id: undefined, throttle: THROTTLE }),
    excludes: ["id", "time", "flow"],
  },
  "sleep": { wait: (ctx) => ctx.sleep("1h", { name: "rest" }), excludes: ["sleep"] },
  "signal": { wait: (ctx) => ctx.waitFor("go", { key: "k" }), excludes: ["signal"] },
  "child": {
    wait: (ctx) => ctx.call("side", { role: "child" }, { name: "one", queue: QUEUE, delay: "1h" }),
    excludes: ["child"],
  },
  "fan-out": {
    wait: (ctx) =>
      ctx.callEach("side", [{ role: "child" }, { role: "item", note: "fails" }], {
        name: "all",
        queue: QUEUE,
        delay: "1h",
        concurrency: 1,
        maxFailures: 1,
        retry: { attempts: 1 },
      }),
    excludes: ["child"],
  },
  "step backoff": {
    wait: (ctx, scene) => ctx.step("mail", () => fail(scene), { retry: HOURLY }),
    excludes: ["sleep"],
  },
  "backoff": { wait: (_ctx, scene) => fail(scene), excludes: ["sleep", "signal", "child"] },
  "exhaustion": {
    retry: { exhausted: "hold", on: ["RangeError"] },
    wait: (_ctx, scene) => fail(scene),
    excludes: ["sleep", "signal", "child"],
  },
  "postponement": {
    wait: (ctx, scene) => scene.isMended || ctx.postpone("1h"),
    excludes: ["sleep", "signal", "child"],
  },
  "changed code": {
    async wait(ctx, scene) {
      const isChanged = !scene.isMended && scene.returned.has("old code");
      await ctx.step(isChanged ? "new" : "old", () => void scene.returned.add("old code"));
      await ctx.sleep(100, { name: "deploy" });
    },
    excludes: ["sleep", "signal", "child"],
  },
  "missing handler": { job: { name: "remote" }, excludes: ["handler"] },
  "paused worker": {
    job: { name: "remote" },
    async hold(scene) {
      await scene.ask("POST /work", { worker: WORKER, heartbeat: { held: [], finishedPoll: 0 } });
      await scene.ask("POST /workers/pause", { id: WORKER.id, for: "1h" });
      scene.lifts.push(["POST /workers/resume", { id: WORKER.id }]);
    },
    excludes: ["handler"],
  },
  "rate": limit({ rate: { limit: 1, per: "hour", burst: 1 } }, { rate: null }, "earlier"),
  "concurrency": limit({ concurrency: 1 }, { concurrency: null }, "hog"),
  "key's limit": limit({ perKey: { concurrency: 1 } }, { perKey: { concurrency: null } }, "hog"),
  "slots": {
    hold: (scene) => scene.ask("POST /jobs", Array(SLOTS).fill(jobFor("hog", ASIDE))),
  },
  "paused queue": {
    ...pause(`pause ${QUEUE}`, SET, { paused: true }, [SET, { paused: false }]),
    excludes: ["pause"],
  },
  "timed pause": {
    ...pause(`pause ${QUEUE}`, SET, { paused: true, for: "1h" }),
    excludes: ["pause"],
  },
  "paused namespace": { ...named("queues", QUEUE, { namespace: "shop" }), excludes: ["pause"] },
  "paused handler": {
    ...named("handlers", "work", { name: "work", namespace: "shop" }),
    excludes: ["handler"],
  },
  "paused tenant": named("tenants", KEY, { name: KEY, namespace: "shop" }),
  "cooldown": pause(`cooldown ${QUEUE}`, `${SET}/cooldown`, { for: "1h" }),
  "key's cooldown": pause(`cooldown ${KEY}`, `${SET}/cooldown`, { for: "1h", key: KEY }),
};

/** Tells whether a job can wait for all of these at once. */
export function arePossible(names: readonly string[]): boolean {
  const reasons = names.map((name) => REASONS[name]!);
  const words = [
    ...names.map((name) => `=${name}`),
    ...reasons.flatMap(({ excludes = [] }) => excludes),
  ];
  const has = (field: keyof Reason) => reasons.some((reason) => reason[field]);
  // A job that has begun keeps its key, so the manual forbids it to wait for a later job of that key.
  const isTooLate = has("wait") && (has("job") || has("flow") && has("isOrdered"));
  return new Set(words).size === words.length && !isTooLate;
}

/** Submits the subject, which charges, waits for these reasons, and then does the `rest`. */
export async function impose(
  scene: Scene,
  promises: Promises,
  { reasons, rest }: { readonly reasons: readonly Reason[]; readonly rest?: Program | undefined },
): Promise<void> {
  const done = async (work: Promise<unknown> | undefined) => {
    if (work !== undefined) await work.then(() => promises.check([], { isSetUp: true }));
  };
  setPrograms(scene, reasons, rest);
  const { request } = scene;
  const hasBegun = reasons.some(({ wait }) => wait);
  const flow = reasons.find(({ flow }) => flow)?.flow;
  // An at-most-once job can't ask for retries.
  const attempts = request.delivery === "at-most-once" ? 1 : HOURLY.attempts;
  const rules = Object.assign({}, request.retry, ...reasons.map(({ retry }) => retry));
  Object.assign(
    request,
    { retry: { ...rules, ...HOURLY, attempts } },
    ...reasons.map(({ job }) => job),
  );
  const id = request.debounce ?? request.throttle ?? request.signal ? undefined : "subject";
  scene.isOrdered = reasons.some(({ isOrdered }) => isOrdered);
  if (scene.isOrdered) await scene.ask(SET, { perKey: { ordered: true } });
  if (hasBegun) {
    await done(
      scene.ask("POST /job", { ...request, id, concurrencyKey: scene.isOrdered ? "eve" : KEY }),
    );
  }
  for (const { prepare } of reasons) await done(prepare?.(scene));
  for (const { hold } of reasons) await done(hold?.(scene));
  if (scene.isOrdered) await done(add(scene, "ahead", { concurrencyKey: KEY, delay: "1h" }));
  if (hasBegun && scene.isOrdered) {
    await done(scene.send("PATCH /job/subject", { concurrencyKey: KEY }));
  }
  if (request.signal) {
    // Only a submission without a signal can have these.
    await done(scene.ask("POST /job", { ...request, signal: undefined }));
    for (const option of ["delay", "expires", "priority", "sla"]) delete request[option];
  }
  if (!hasBegun && (!flow || request.unique)) {
    await done(scene.ask("POST /job", { ...request, id }));
  }
  if (flow) await done(submitFlow(scene, flow));
  if (scene.isOrdered) await done(add(scene, "behind", { concurrencyKey: KEY, priority: 9 }));
}

function setPrograms(scene: Scene, reasons: readonly Reason[], rest: Program | undefined): void {
  const mayFail: Program = (_ctx, { note }) => note === "fails" && fail(scene);
  Object.assign(
    scene.programs,
    {
      parent: mayFail,
      item: mayFail,
      holder: (ctx) => ctx.waitFor("go"),
      hog: ({ signal }) =>
        new Promise((resolve, reject) => {
          scene.mended.promise.then(resolve);
          signal.addEventListener("abort", () => reject(signal.reason));
        }),
      async subject(ctx, payload) {
        if (payload.note === "continued") return;
        await ctx.step("charge", () => ({ role: "refund" }), { key: "order", undo: ASIDE });
        await Promise.all(reasons.map(({ wait }) => wait?.(ctx, scene)));
        await rest?.(ctx, payload);
      },
    } satisfies Record<string, Program>,
  );
}

async function submitFlow(scene: Scene, { upfront, parent }: NonNullable<Reason["flow"]>) {
  const existing = scene.find("subject");
  const node = (key: string, job: Json) => ({ key, job, ...(upfront && { jobId: key }) });
  const deadlines = upfront && { expires: "20m", sla: { startWithin: "20m" } };
  const subject = existing ? jobFor("subject") : { ...scene.request, ...deadlines };
  const siblings = (scene.isOrdered ? ["first", "second"] : [])
    .map((role, at) => node(role, jobFor(role, { concurrencyKey: KEY, priority: 7 + at })));
  const jobs = [
    node("parent", jobFor("parent", parent)),
    ...siblings,
    { ...node("subject", subject), dependsOn: ["parent"], ...(existing && { existing: true }) },
  ];
  const callback = upfront ? undefined : jobFor("callback", ASIDE);
  await scene.ask("POST /flow", { id: "f", upfront, onFailure: "fail", jobs, callback });
  scene.hasParent = true;
  if (existing === undefined) return;
  await scene.site.pass(200);
  await scene.ask("POST /job/subject/amend", { awaitParents: true });
}

/** Lifts all reasons, as their users would. Every job must then end. `skip` moves the clock. */
export async function lift(
  scene: Scene,
  promises: Promises,
  skip: (ms: number) => unknown,
): Promise<void> {
  if (scene.jobs.some((job) => job.upfront?.waiting)) {
    await skip(HOUR_MS / 2);
    await promises.check();
  }
  scene.isMended = true;
  scene.mended.resolve();
  for (const [name, untilMs] of scene.pauses) if (untilMs === Infinity) scene.pauses.delete(name);
  for (const [line, body] of scene.lifts) await scene.send(line, body);
  if (scene.lifts.length > 0 || scene.find("hog")) await promises.check();
  for (let round = 1; scene.jobs.some(isOpen); round++) {
    const open = scene.jobs.filter(isOpen);
    expect(
      round <= 9,
      "stuck",
      `${
        open.map(({ id, error }) => id + (error ? ` (${error.message})` : "")).sort()
      } never ended`,
    );
    await skip(HOUR_MS + 60_000);
    for (
      const job of open.filter(({ waitingFor }) => waitingFor.some(({ kind }) => kind === "signal"))
    ) {
      const line = `POST ${pathOf(job)}/signal/go`;
      const { warnings } = (await scene.send(line, {})).body;
      if (/no wait takes/.test(String(warnings))) await scene.send(`${line}?key=k`, {});
    }
    if (open.some(({ name }) => name === "remote")) await workRemotely(scene, round);
    await promises.check();
    for (const job of scene.jobs.filter(isExhausted)) {
      scene.times.delete(job.id);
      await scene.send(`POST ${pathOf(job)}/retry`);
      await promises.check(["repeat", "hurry"]);
    }
    const parent = scene.find("parent");
    if (
      scene.find("subject")?.upfront?.waiting && parent?.finishedAt && parent.state !== "completed"
    ) {
      scene.times.delete(parent.id);
      await scene.send(`POST ${pathOf(parent)}/retry`);
      await promises.check(["repeat"]);
    } else if (parent === undefined && scene.find("subject")?.upfront?.waiting) {
      // A job that was retried after its parent's purge waits until that dependency is removed.
      scene.hasParent = false;
      await scene.send("DELETE /flow/f/parents?job=subject&parent=parent");
      await promises.check();
    }
  }
}

async function workRemotely(scene: Scene, number: number): Promise<void> {
  const poll = { number, free: 5, waitMs: 2_000 };
  const { attempts } = await scene.ask("POST /work", { worker: WORKER, poll });
  for (const { jobId, token } of attempts as { jobId: string; token: string }[]) {
    scene.started((await scene.read()).find(({ id }) => id === jobId)!);
    scene.returned.add(jobId);
    await scene.ask("POST /work", { worker: WORKER, reports: [{ token, kind: "completed" }] });
  }
}

/**
 * Draw: a random case, with up to three reasons, several commands, faults, job options and calls of `ctx`.
 * @module
 */
import { Random } from "../../../sim/world/random.ts";
import { COMMANDS, type Maker } from "./commands.ts";
import { arePossible, REASONS } from "./reasons.ts";
import type { Case } from "./run.ts";
import { HOUR_MS, type Job, KEY, type Program, QUEUE, type Scene } from "./scene.ts";
import { FAULTS, type Json } from "./site.ts";
import { answer } from "./streams.ts";

/** A job fails once it has lost more than three attempts. */
const FAULTS_MAX = 3;

const OPTIONS: readonly Json[] = [
  { priority: 2 },
  { timeout: "2d" },
  { idleTimeout: "2d" },
  { maxPostponements: 2 },
  { expires: "2d" },
  { sla: { startWithin: "2d", finishWithin: "3d", succeedWithin: "3d" } },
  { delivery: "at-most-once" },
  { retention: { completed: "9d", failed: "9d" } },
  { metadata: { shop: "north" } },
  { traceContext: { traceparent: `00-${"1".repeat(32)}-${"2".repeat(16)}-01` } },
  { retry: { factor: 1, on: ["Error"], notOn: ["TypeError"], inherit: true } },
  { retry: { exhausted: "hold" } },
];

const CALLS: readonly Program[] = [
  (ctx) => ctx.log("hello"),
  (ctx) => ctx.progress(50),
  (ctx) => ctx.status("half done"),
  (ctx) => ctx.patched("new"),
  (ctx) => ctx.step("page", () => ctx.currentStep().saveCursor(1)),
  (ctx) => ctx.submit("side", { role: "next" }, { queue: QUEUE, concurrencyKey: KEY, key: "n" }),
  (ctx) => ctx.checkpoint(1),
  (ctx, payload) => ctx.continueAsNew({ ...payload, note: "continued" }),
];

const CONFLICTS: readonly Json[] = [
  { onConflict: "replace" },
  { onConflict: "queue-one", shared: true },
  { onConflict: "reject", window: "1h" },
  { onConflict: "keep", ifRunning: "queue-one" },
  { onConflict: "keep", window: "1h", ifDelayed: "replace", ifFailed: "keep", extend: true },
];

/** Pauses that end by themselves, and limits that hold back nothing. */
const SETTINGS: readonly [line: string, body: Json][] = [
  ["POST /queues/pause", { namespace: "others", for: "1h" }],
  ["POST /handlers/pause", { name: "side", for: "1h" }],
  ["POST /tenants/pause", { name: "eve", for: "1h" }],
  [`PUT /queue/${QUEUE}`, { perKey: { inherit: true } }],
  [`PUT /queue/${QUEUE}`, { weight: 4 }],
  [`PUT /queue/${QUEUE}`, { keys: { eve: { concurrency: 9 } } }],
  [`PUT /queue/${QUEUE}`, { perKey: { rate: { limit: 100, per: "second", burst: 100 } } }],
];

export function drawCase(seed: number): Case {
  const random = new Random(seed).fork("commands");
  const some = <Item>(items: readonly Item[]) => items.filter(() => random.chance(0.3));
  const reasons: string[] = [];
  // Those that are stored in the job meet most commands.
  const stored = Object.keys(REASONS).filter((name) => REASONS[name]!.hold === undefined);
  for (const names of [stored, ["turn", "parent", "unique key", ...stored], Object.keys(REASONS)]) {
    const name = random.pick(names);
    if (arePossible([...reasons, name])) reasons.push(name);
  }
  const commands = Array.from(
    { length: random.int(3, 8) },
    (): Maker => (scene) => drawCommand(scene, random),
  );
  addItems(commands, random.fork("items"));
  const places = Array.from({ length: FAULTS_MAX }, () => random.int(0, commands.length));
  const calls = [...random.fork("stream").chance(0.4) ? [answer] : [], ...some(CALLS)];
  return {
    reasons,
    commands,
    faults: Array.from(
      { length: commands.length + 1 },
      (_, at) => places.includes(at) ? random.pick(FAULTS) : undefined,
    ),
    job: withCancelAfter(Object.assign({}, ...some(OPTIONS)), random.fork("cancelAfter")),
    hasOnFailure: random.fork("onFailure").chance(0.4),
    async rest(ctx, payload) {
      for (const call of calls) await call(ctx, payload);
    },
  };
}

/** In some cases, the subject has a deadline that passes among the commands, or while its reasons are lifted. */
function withCancelAfter(job: Json, random: Random): Json {
  if (random.chance(0.75)) return job;
  return { ...job, sla: { ...job["sla"] as Json, cancelAfter: random.pick(["3m", "40m", "2d"]) } };
}

/** In some cases, items for lists of the subject's key come between the commands. */
function addItems(commands: Maker[], random: Random): void {
  if (random.chance(0.8)) return;
  const collect = { key: "k", wait: "1h", size: random.pick([2, 9]) };
  for (let number = random.int(3, 6); number > 0; number--) {
    const item = `item-${number}`;
    const id = String(number).padStart(26, "0");
    const body = { id, name: "side", queue: QUEUE, concurrencyKey: KEY, payload: item, collect };
    const make: Maker = () => ({ line: "POST /job", body, item, may: ["hurry"], targets: [] });
    commands.splice(random.int(0, commands.length - 1), 0, make);
  }
}

function drawCommand(scene: Scene, random: Random): ReturnType<Maker> {
  if (random.chance(0.08)) {
    const [line, body] = random.pick(SETTINGS);
    return { line, body, may: [], targets: [] };
  }
  const possible = Object.values(COMMANDS).flatMap((make) => make(scene) ?? []);
  // Many commands need a job that has ended, and few scenes have a flow or a key.
  const favoured = possible.filter(({ line }) => /^DELETE|\/flow|^POST \/job$/.test(line));
  // A key has many rules, and each needs a second submission that the node accepts.
  const again = COMMANDS["submit again"]!(scene);
  const command = again && random.chance(0.2)
    ? again
    : random.pick(favoured.length > 0 && random.chance(0.3) ? favoured : possible);
  const { body, targets: [job] } = command;
  const rule = ["debounce", "throttle"].find((name) => body?.[name]);
  if (body && rule && random.chance(0.5)) {
    return { ...command, body: { ...body, [rule]: { ...body[rule] as Json, shared: true } } };
  }
  if (body?.unique) {
    const unique = random.pick([body.unique, ...CONFLICTS.map((one) => ({ key: "u", ...one }))]);
    // A signal can't have other rules.
    return {
      ...command,
      body: { ...body, unique, ...(unique !== body.unique && { signal: undefined }) },
    };
  }
  if (!body?.ids) return command;
  const filters = filtersOf(job!, body, scene.site.nowMs).filter(() => random.chance(0.5));
  return { ...command, body: Object.assign({}, body, ...filters) };
}

/** Filters that the job matches. */
function filtersOf(job: Job, body: Json, nowMs: number): Json[] {
  const { name, queue, state, concurrencyKey, flowId, failure, payload, tags } = job;
  const [past, now, soon] = [-99 * HOUR_MS, 0, HOUR_MS].map((ms) =>
    new Date(nowMs + ms).toISOString()
  );
  return [
    { name, queue, from: past, to: soon },
    { search: payload.role, where: [`role=${payload.role}`], tag: (tags as string[])[0] },
    !body.queued && { state },
    concurrencyKey && { concurrencyKey },
    flowId && { flowId },
    failure && { failure },
    job.waitingFor.length > 0 && { waitingFor: "any" },
    !job.submittedBy && { level: "top" },
    job.finishedAt && !body.queued && { finishedFrom: past, finishedTo: soon },
    body.fromStep && { stepAfter: past, stepBefore: now },
  ].filter(Boolean) as Json[];
}

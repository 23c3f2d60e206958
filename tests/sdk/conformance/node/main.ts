/**
 * The Node.js program of the conformance suite; ../README.md says what it does.
 * @module
 */
import { readFileSync, writeSync } from "node:fs";
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AnyHandlers,
  type Client,
  createClient,
  JobNotCompletedError,
  RefusedError,
  type TenantUpdate,
  UnreachableError,
} from "../../../../sdk/typescript/client.ts";
import { parseValue } from "../../../../runtime/json/values.ts";
import { writeJson } from "../../../../sdk/typescript/client/json_text.ts";
import {
  createWorker,
  defineJob,
  type HandlerContext,
  type JobDefinition,
  type Worker,
} from "../../../../sdk/typescript/worker.ts";

interface Settings {
  readonly url: string;
  readonly urls?: readonly string[];
  readonly key?: string | null;
  readonly clockFile?: string;
  readonly prefix: string;
  readonly queues: readonly string[];
  readonly concurrency: number;
  readonly leaseMs: number;
  readonly stopMs: number;
  readonly defaults?: "0.10";
  readonly notStrict?: boolean;
  readonly options?: boolean;
  readonly collect?: boolean;
}

/** Each `op` has only some of the fields. */
interface Action extends Submission {
  readonly op: string;
  readonly attempt?: number;
  readonly attempts?: number;
  readonly on?: readonly string[];
  readonly fresh?: boolean;
  readonly keepLate?: boolean;
  readonly keylessSignals?: boolean;
  readonly value: unknown;
  readonly text: string;
  readonly times: number;
  readonly count?: number;
  readonly awaited?: boolean;
  readonly invalid?: boolean;
  readonly percent: number;
  readonly ms: number;
  readonly pause?: "queue" | "key";
  readonly message: string;
  readonly retryable?: boolean;
  readonly retryAfterMs?: number;
  readonly do: readonly Action[];
  readonly else?: readonly Action[];
  readonly catch: readonly Action[];
  readonly branches: readonly (readonly Action[])[];
  readonly kind: string;
  readonly as?: string;
  readonly signal: string;
  readonly untilMs?: number;
  readonly timeoutMs?: number;
  readonly detached?: boolean;
  readonly items: readonly unknown[];
  readonly concurrency?: number;
  readonly maxFailures?: number;
  readonly cancelAfterMs?: number;
  readonly of: readonly Action[];
  readonly undo?: { readonly name: string; readonly queue: string; readonly payload: unknown };
}

interface Submission {
  readonly name: string;
  readonly payload: unknown;
  readonly id?: string;
  readonly key?: string;
  readonly queue?: string;
  readonly priority?: number;
  readonly delayMs?: number;
  readonly uniqueKey?: string;
  readonly sends?: { readonly name: string; readonly body: unknown };
  readonly idempotencyKey?: string;
  readonly collect?:
    | { readonly key?: string; readonly waitMs?: number; readonly size?: number }
    | false;
}

interface Call extends Submission {
  readonly call: string;
  readonly id: string;
  readonly jobs: readonly Submission[];
  readonly after?: string;
  readonly tenant?: string;
  readonly namespace?: string;
  readonly limits?: TenantUpdate;
}

/** The value of an action that gives none. */
const NOTHING = Symbol("nothing");

function optionsOf(submission: Submission) {
  const { id, key, queue, priority, delayMs, uniqueKey, collect, sends, idempotencyKey } =
    submission;
  const { waitMs, ...rule } = collect || {};
  return {
    ...(id !== undefined && { id }),
    ...(key !== undefined && { key }),
    ...(queue !== undefined && { queue }),
    ...(priority !== undefined && { priority }),
    ...(delayMs !== undefined && { delay: delayMs }),
    ...(uniqueKey !== undefined && { unique: { key: uniqueKey } }),
    // Untyped, so that the same calls serve with and without a signal.
    ...(sends !== undefined && { signal: sends } as object),
    ...(idempotencyKey !== undefined && { idempotencyKey }),
    ...(collect !== undefined &&
      { collect: collect && { ...rule, ...(waitMs && { wait: waitMs }) } }),
  };
}

const said = new Set<string>();
let worker: Worker;

/** Unbuffered, because a handler may block the event loop next. */
function say({ jobId, attempt, fence }: HandlerContext, text: string): void {
  said.add(`${jobId} ${text}`);
  writeSync(1, `${JSON.stringify({ event: "say", text, jobId, attempt, fence })}\n`);
}

/** Only an action that listens reads the signal. */
type Stop = () => AbortSignal;

function runScript(ctx: HandlerContext, script: Pick<Action, "do">): Promise<unknown[]> {
  const all = async (actions: readonly Action[], signal: Stop): Promise<unknown[]> => {
    const values = [];
    const isResumed = actions.some(({ fresh }) => fresh) && ctx.lastCheckpoint !== null;
    for (const action of actions) {
      if ((action.attempt ?? ctx.attempt) !== ctx.attempt || action.fresh && isResumed) continue;
      const value = await perform(ctx, action, {
        signal,
        all: (inner, own = signal) => all(inner, own),
      });
      if (value !== NOTHING) values.push(value);
    }
    return values;
  };
  return all(script.do, () => ctx.signal);
}

function wait(ctx: HandlerContext, action: Action): Promise<unknown> {
  const { as, queue, timeoutMs, untilMs, detached = false, concurrency = 100 } = action;
  const { keylessSignals = false } = action;
  const named = { ...(as !== undefined && { name: as }), ...(action.key && { key: action.key }) };
  const sla = action.cancelAfterMs !== undefined && { cancelAfter: action.cancelAfterMs };
  const child = { ...named, ...(queue !== undefined && { queue }), ...(sla && { sla }) };
  const limit = action.maxFailures !== undefined && { maxFailures: action.maxFailures };
  switch (action.kind) {
    case "signal":
      return ctx.waitFor(action.signal, {
        ...named,
        ...(timeoutMs && { timeout: timeoutMs }),
        keylessSignals,
      })
        .then((body) => body === undefined ? "timed out" : { body });
    case "call": {
      const undo = action.undo && { name: action.undo.name, queue: action.undo.queue };
      return ctx.call(action.name, action.payload, { ...child, detached, undo });
    }
    case "each":
      return ctx.callEach(action.name, action.items, { ...child, concurrency, ...limit }).then(
        async (batch) => {
          const [results, indexes]: [unknown[], number[]] = [[], []];
          for await (const one of batch) {
            if (one.state !== "completed" && one.skipped) indexes.push(one.index);
            results.push(one.state === "completed" ? one.result : one.error?.name);
          }
          const { total, completed, failed, skipped } = batch;
          return { total, failed, results, ...(limit && { completed, skipped, indexes }) };
        },
      );
    default:
      return ctx.sleep(untilMs === undefined ? `${action.ms}ms` : new Date(untilMs), named)
        .then(() => "slept");
  }
}

function chunkOf({ value, times, invalid }: Action): unknown {
  const cycle: unknown[] = [];
  cycle.push(cycle);
  if (invalid) return cycle;
  return times === undefined ? value : `${value}`.repeat(times);
}

function valuesOf(outcomes: readonly PromiseSettledResult<unknown>[]): unknown[] {
  return outcomes.map((one) => {
    if (one.status === "rejected") throw one.reason;
    return one.value;
  });
}

async function perform(
  ctx: HandlerContext,
  action: Action,
  { all, signal }: {
    all: (actions: readonly Action[], signal?: Stop) => Promise<unknown[]>;
    signal: Stop;
  },
): Promise<unknown> {
  switch (action.op) {
    case "value":
      return action.value;
    case "repeat":
      return action.text.repeat(action.times);
    case "context": {
      const { jobId, attempt, idempotencyKey, fence, lastCheckpoint, parents } = ctx;
      const scheduledForMs = ctx.scheduledFor.getTime();
      return { jobId, attempt, idempotencyKey, fence, scheduledForMs, lastCheckpoint, parents };
    }
    case "say":
      say(ctx, action.text);
      break;
    case "log":
      ctx.log(action.text);
      break;
    case "progress":
      await ctx.progress(action.percent);
      break;
    case "status":
      await ctx.status(action.value);
      break;
    case "concurrencyKey":
      return ctx.concurrencyKey ?? "";
    case "job":
      return {
        queue: ctx.queue,
        tags: ctx.tags,
        metadata: ctx.metadata,
        createdAtMs: +ctx.createdAt,
      };
    case "pause":
    case "resume":
      worker[action.op]();
      break;
    case "setConcurrency":
      worker.setConcurrency(action.concurrency!);
      break;
    case "checkpoint":
      await ctx.checkpoint(action.value, { keepLate: action.keepLate });
      break;
    case "sleep":
      await sleep(action.ms, undefined, { signal: signal() }).catch((error) => {
        say(ctx, "stopped");
        throw error;
      });
      break;
    case "hear":
      while (!said.has(`${ctx.jobId} ${action.text}`)) await sleep(5);
      break;
    case "ignore":
      await sleep(action.ms);
      break;
    case "compute":
      for (const endMs = Date.now() + action.ms; Date.now() < endMs;);
      break;
    case "crash":
      process.kill(process.pid, "SIGKILL");
      break;
    case "fail": {
      const { name, retryable, retryAfterMs } = action;
      const retryAfter = retryAfterMs === undefined ? undefined : `${retryAfterMs}ms`;
      throw Object.assign(new Error(action.message), { name, retryable, retryAfter });
    }
    case "postpone":
      return ctx.postpone(action.ms, { pause: action.pause });
    case "submit":
      return await ctx.submit(action.name, action.payload, optionsOf(action));
    case "step": {
      const undo = action.undo && { ...action.undo, payload: () => action.undo!.payload };
      const { key, timeoutMs: timeout, attempts, on = [] } = action;
      const retry = attempts ? { attempts, on, backoff: "fixed", base: 50 } as const : undefined;
      const run = () => all(action.do, () => ctx.currentStep().signal);
      const options = { undo, timeout, retry, keepLateResult: action.keepLate };
      return await ctx.step(action.name, run, { ...options, ...(key && { key }) });
    }
    case "current": {
      const { idempotencyKey, cursor } = ctx.currentStep();
      return { idempotencyKey, cursor };
    }
    case "cursor":
      await ctx.currentStep().saveCursor(action.value);
      break;
    case "emit":
      for (let left = action.count ?? 1; left > 0; left--) {
        const emitted = ctx.emit(chunkOf(action));
        if (action.awaited !== false) await emitted;
      }
      break;
    case "patched": {
      const answer = ctx.patched(action.name);
      await all((answer ? action.do : action.else) ?? []);
      return answer;
    }
    case "rethrow":
      try {
        return await all(action.do);
      } catch (error) {
        await all(action.catch);
        throw error;
      }
    case "parallel":
      return await Promise.all(action.branches.map((branch) => all(branch)));
    case "settled":
      return valuesOf(await Promise.allSettled(action.branches.map((branch) => all(branch))));
    case "inTurn": {
      const outcomes = [];
      for (const branch of action.branches) {
        outcomes.push(...await Promise.allSettled([all(branch)]));
      }
      return valuesOf(outcomes);
    }
    case "try":
      return await all(action.do).catch(() => "caught");
    case "wait":
      return await wait(ctx, action);
    case "start":
      // A `then` would receive the signal.
      if (action.kind === "signal") void ctx.waitFor(action.signal);
      else wait(ctx, action);
      break;
    case "all":
      return await Promise.all(action.of.map((one) => wait(ctx, one)));
    case "race":
      return await Promise.race(action.of.map((one) => wait(ctx, one)));
    case "beside": {
      const started = wait(ctx, action.of[0]!);
      return [...await all(action.do), await started];
    }
    case "rescue":
      return await all(action.do).catch(({ name, message }) => ({ name, message }));
    case "finally":
      return await all(action.do).finally(() => ctx.log(action.text));
    default:
      throw new Error(`unknown op ${action.op}`);
  }
  return NOTHING;
}

async function work(settings: Settings): Promise<void> {
  const { url, key, prefix, queues, concurrency, leaseMs, stopMs } = settings;
  const [queue = "default"] = queues;
  const echo = (_ctx: HandlerContext, payload: unknown) => payload;
  const handlers: JobDefinition<never>[] = [
    defineJob({ name: `${prefix}echo`, bigint: true, run: echo }),
    defineJob({ name: `${prefix}script`, bigint: true, grace: "1s", run: runScript }),
    defineJob({
      name: `${prefix}declared`,
      bigint: true,
      strict: !settings.notStrict as true,
      queue,
      timeout: "1s",
      retry: { attempts: 2, backoff: "fixed", base: 100 },
      run: runScript,
    }),
    defineJob({
      name: `${prefix}scheduled`,
      bigint: true,
      queue,
      schedule: { cron: "0 3 1 1 *" },
      run: echo,
    }),
  ];
  if (settings.options) {
    handlers.push(defineJob({
      name: `${prefix}options`,
      queue,
      priority: 7,
      expires: "1h",
      sla: { finishWithin: "2h", cancelAfter: "3h" },
      delivery: "at-most-once",
      tags: ["declared"],
      retention: { failed: "5d" },
      concurrencyKey: "acme",
      metadata: { origin: "handler" },
      schedule: { cron: "0 3 1 1 *", priority: 8, metadata: { origin: "schedule" } },
      run: runScript,
    }));
  }
  if (settings.collect) {
    handlers.push(
      defineJob({
        name: `${prefix}collects`,
        bigint: true,
        collect: { wait: "1h", size: 3 },
        run: echo,
      }),
    );
  }
  worker = createWorker({
    url: settings.urls ?? url,
    key: key ?? undefined,
    handlers,
    queues,
    concurrency,
    lease: leaseMs,
    defaults: settings.defaults,
  });
  process.once("SIGTERM", () => worker.stop({ timeout: stopMs }).then(() => process.exit(0)));
  await worker.start();
  writeSync(1, '{"event":"ready"}\n');
}

async function answer(client: Client<AnyHandlers>, call: Call): Promise<unknown> {
  switch (call.call) {
    case "submit":
      return (await client.submit(call.name, call.payload, optionsOf(call))).id;
    case "submitMany":
    case "submitManyIds": {
      const jobs = call.jobs.map((job) => ({
        name: job.name,
        payload: job.payload,
        ...optionsOf(job),
      }));
      const outcomes = await client.submitMany(jobs);
      if (call.call === "submitMany") return outcomes.map(({ kind }) => kind);
      return outcomes.map((outcome) => outcome.kind === "accepted" && outcome.job.id);
    }
    case "together":
      return await Promise.all(
        call.jobs.map((one) => answer(client, one as Call).then((ok) => ({ ok }), errorOf)),
      );
    case "get":
      return await client.job(call.id).get();
    case "result":
      return await client.job(call.id).result();
    case "cancel":
      await client.job(call.id).cancel();
      return null;
    case "findUnique":
    case "cancelUnique":
      return (await client[call.call](call.uniqueKey!))?.id ?? null;
    case "getTenant":
      return await client.tenants.get(call.tenant!, { namespace: call.namespace });
    case "putTenant":
      return await client.tenants.put(call.tenant!, call.limits!, { namespace: call.namespace });
    case "deleteTenant":
      return await client.tenants.delete(call.tenant!, { namespace: call.namespace });
    case "retry":
      await client.job(call.id).retry();
      return null;
    case "signal":
      await client.job(call.id).signal(call.name, call.payload, {
        idempotencyKey: call.idempotencyKey,
        key: call.key,
      });
      return null;
    case "timeline":
      return await client.job(call.id).timeline();
    case "stream": {
      const events = [];
      for await (const event of client.job(call.id).stream({ after: call.after })) {
        events.push({ ...event, id: event.eventId });
      }
      return events;
    }
    case "logs":
      return (await client.job(call.id).logs()).lines.map(({ text }) => text);
    default:
      throw new Error(`unknown call ${call.call}`);
  }
}

function errorOf(error: unknown): object {
  if (error instanceof RefusedError) return { error: "refused", status: error.status };
  if (error instanceof UnreachableError) return { error: "unreachable" };
  if (error instanceof JobNotCompletedError) {
    return { error: "not-completed", state: error.job.state };
  }
  throw error;
}

/** In Bun and recent Node.js, `readline` also ends a line at U+2028, which JSON strings may contain. */
async function* inputLines(): AsyncGenerator<string> {
  let rest = "";
  for await (const text of process.stdin.setEncoding("utf8")) {
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}

async function serveCalls({ url, urls, key, clockFile }: Settings): Promise<void> {
  const { now } = Date;
  if (clockFile) Date.now = () => now() + Number(readFileSync(clockFile, "utf8"));
  const client = createClient({ url: urls ?? url, key: key ?? undefined, bigint: true });
  for await (const line of inputLines()) {
    const call = parseValue(line, true) as Call;
    const outcome = await answer(client, call).then((ok) => ({ ok }), errorOf);
    process.stdout.write(`${writeJson(outcome)}\n`);
  }
}

const [mode, settings = ""] = process.argv.slice(2);
await (mode === "worker" ? work : serveCalls)(JSON.parse(settings));

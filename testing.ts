/**
 * Tests of handlers, flows and schedules: `import { createTestNode } from "orrery/testing"`.
 *
 *     const node = createTestNode({ handlers: [charge] });
 *     const job = await node.client.submit(charge, { cents: 4200 });
 *     assert.deepEqual(await job.result(), { paid: 4200 });
 *     await node.pass("1d");
 *
 * `orrery-sdk/testing` is the same. It runs in Node and Deno, under any test runner,
 * needs no permissions and leaves no files behind.
 * @module
 */
import type { GivenJob, HandlerContext, JobDefinition } from "./handler/define.ts";
import type { Middleware } from "./handler/middleware.ts";
import { checkedMiddleware } from "./handler/attempt/middleware_chain.ts";
import { type AnyHandlers, type Client, createClient } from "./sdk/typescript/client.ts";
import { replayInline } from "./sdk/typescript/trial/inline.ts";
import type { ReplayOptions, ReplayReport } from "./sdk/typescript/trial/report.ts";
import { TrialSource } from "./sdk/typescript/trial/source.ts";
import { Trial } from "./sdk/typescript/trial/trial.ts";
import type { RequesterOptions } from "./sdk/typescript/client/requester.ts";
import type { Worker, WorkerEvents } from "./sdk/typescript/worker/options.ts";
import { makeFakeContext, makeFakeWorker } from "./node/test_node/fakes.ts";
import { TestFiles } from "./node/test_node/test_files.ts";
import { TimeKeeper } from "./node/test_node/time_keeper.ts";
import { makeWorld } from "./node/test_node/test_node.ts";
import type { Unchecked } from "./sdk/typescript/client/handler_types.ts";
import { LATE_RESULTS_RULE, STRICT_RULE } from "./runtime/defaults.ts";
import { parseInstant } from "./runtime/instant.ts";

/** The exports of a handler file. */
export type HandlerFile = Readonly<Record<string, unknown>> & { readonly run?: never };

type HandlerList<Job> = readonly (Job | readonly Job[] | HandlerFile)[];

export interface TestNodeOptions {
  /** Handlers, lists of them, or whole handler files (`import * as file`), whose hooks then run, too. */
  readonly handlers?: HandlerList<JobDefinition<never>>;
  /** Runs around each attempt of the handlers, as in a worker. */
  readonly middleware?: readonly Middleware[];
  /** Gives the handlers a timeout of ten minutes, as in a worker. */
  readonly defaults?: "0.10";
  /** Has no effect: every handler is strict. */
  readonly strict?: boolean;
  /** Has no effect: late results that may be incomplete are always dropped. */
  readonly dropLateResults?: boolean;
  /** The time at which the test begins. Default: 2030-01-01T00:00:00Z. */
  readonly now?: Date | string;
  /** As in `cluster.json`: `{ queues: { mail: { concurrency: 1 } } }`. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** How long a handler may wait for something real, such as a file, before its time-out comes nearer, ms. Default: 100. */
  readonly patienceMs?: number;
}

/** The same as an argument. */
interface GivenOptions<Use> extends Omit<TestNodeOptions, "handlers"> {
  /** See {@link TestNodeOptions.handlers}. */
  readonly handlers?: HandlerList<GivenJob<Use>>;
}

/** A node for one test. */
export interface TestNode<Handlers extends object = Unchecked> {
  /** The API. Time passes while a call is pending. */
  readonly client: Client<Handlers>;
  /** The node's present time. */
  readonly now: Date;
  /**
   * Lets time pass: for a span such as `"30d"`, or until a moment. Resolves when everything that is due by then is
   * done.
   */
  pass(time: string | number | Date): Promise<void>;
  /** Tries other versions of its handlers on its waiting jobs, as `worker.replay()` does. */
  replay<Use extends unknown = "call">(
    handlers: readonly GivenJob<Use>[],
    options?: ReplayOptions,
  ): Promise<ReplayReport>;
  /** Runs the `onStop` of its handler files, and rejects if one fails. Without such hooks it is not needed. */
  stop(): Promise<void>;
}

const START = "2030-01-01T00:00:00Z";
const PATIENCE_MS = 100;
/** Midnight in UTC, on every machine. */
const DATE = /^\d{4}-\d{2}-\d{2}$/;

/** Refuses a time of day without a zone, which would differ between machines. */
function momentOf(now: Date | string): number {
  const atMs = new Date(now).getTime();
  if (Number.isNaN(atMs)) throw new TypeError(`now is not a valid time: ${now}`);
  if (typeof now === "string" && !DATE.test(now) && parseInstant(now) === undefined) {
    throw new TypeError(`now has no time zone: ${now}; write it as ${START}`);
  }
  return atMs;
}

/** Creates a node that works within this process, on a clock of its own. */
export function createTestNode<
  Handlers extends object = AnyHandlers,
  Use extends unknown = "call",
>(options: GivenOptions<Use> = {}): TestNode<Handlers> {
  const { handlers = [], defaults, config = {}, now = START, patienceMs = PATIENCE_MS } = options;
  const { dropLateResults = true, strict = true } = options;
  if (strict !== true) throw new TypeError(`createTestNode: \`strict\` ${STRICT_RULE}`);
  if (dropLateResults !== true) {
    throw new TypeError(`createTestNode: \`dropLateResults\` ${LATE_RESULTS_RULE}`);
  }
  const startMs = momentOf(now);
  const files = new TestFiles(handlers);
  const middleware = checkedMiddleware(options.middleware, "createTestNode");
  const world = makeWorld({
    handlers: files.definitions,
    middleware,
    config: {
      ...config,
      ...(defaults !== undefined && { defaults }),
    },
    startMs,
    isDefaultStart: options.now === undefined,
    isDefaultPatience: options.patienceMs === undefined,
  });
  const time = new TimeKeeper(world, { patienceMs });
  const connection: RequesterOptions = {
    url: "http://localhost",
    fetch: (input, init) => files.afterStart(() => time.fetch(new Request(input, init))),
    wait: (ms) => files.afterStart(() => time.pause(Math.ceil(ms))),
  };
  return {
    client: createClient<Handlers>(connection),
    async replay(definitions, options = {}) {
      const trial = new Trial(new TrialSource([connection]), options);
      return await replayInline(trial, { definitions, middleware });
    },
    get now() {
      return new Date(time.nowMs);
    },
    pass: (span) => files.afterStart(() => time.pass(span)),
    stop: () => files.stop(),
  };
}

/**
 * A `ctx` for calling a handler without a node. Unless `overrides` has them, steps just run, sleeps end at once, and
 * calls that need a node throw.
 */
export function fakeContext(overrides: Partial<HandlerContext> = {}): HandlerContext {
  return makeFakeContext(overrides, new Date(START));
}

/** Members of a worker. Its `on` and `off` may return anything, such as a fake that lacks members. */
export interface WorkerOverrides extends Partial<Omit<Worker, "on" | "off">> {
  on?<Name extends keyof WorkerEvents>(
    event: Name,
    listener: (event: WorkerEvents[Name]) => unknown,
  ): unknown;
  off?: WorkerOverrides["on"];
}

/** A worker that runs nothing. Its `replay` throws, unless `overrides` has one. */
export function fakeWorker(overrides: WorkerOverrides = {}): Worker {
  return makeFakeWorker(overrides as Partial<Worker>);
}

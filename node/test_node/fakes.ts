/**
 * Fakes: a `ctx` and a worker that have every member, so that users' tests need to name only those that they use.
 * @module
 */
import { encodeJson } from "../../handler/attempt/json.ts";
import type { HandlerContext } from "../../handler/define.ts";
import { parseValue } from "../../runtime/json/values.ts";
import type { Worker } from "../../sdk/typescript/worker/options.ts";

const OWN_VALUE = { charsMax: Infinity, readBack: { bigint: undefined } };

export function makeFakeContext(overrides: Partial<HandlerContext>, now: Date): HandlerContext {
  const { jobId = "test-job", attempt = 1, maxAttempts = attempt } = overrides;
  const missing = (member: keyof HandlerContext) => throwing("fakeContext", member);
  const ctx: HandlerContext = {
    jobId,
    name: "test",
    queue: "default",
    tags: [],
    metadata: {},
    createdAt: now,
    attempt,
    maxAttempts,
    isLastAttempt: attempt >= maxAttempts,
    idempotencyKey: jobId,
    concurrencyKey: null,
    fence: attempt,
    parents: {},
    scheduledFor: now,
    signal: new AbortController().signal,
    lastCheckpoint: null,
    async step(name, fn) {
      // A real step only logs what JSON leaves out of its result.
      const what = `the result of step ${JSON.stringify(name)}`;
      const lost = (line: string) => ctx.log(line);
      const text = encodeJson(await fn(), { ...OWN_VALUE, what, isReturned: true, lost });
      return parseValue(text) as never;
    },
    checkpoint(value) {
      const text = encodeJson(value, { ...OWN_VALUE, what: "the checkpoint" });
      // Not assigned, because that would change overrides that other tests share.
      Object.defineProperty(ctx, "lastCheckpoint", { value: parseValue(text), writable: true });
      return Promise.resolve();
    },
    patched: () => true,
    sleep: () => Promise.resolve(),
    progress: () => Promise.resolve(),
    status: () => Promise.resolve(),
    emit: () => Promise.resolve(),
    log() {},
    currentStep: missing("currentStep"),
    submit: missing("submit"),
    waitFor: missing("waitFor"),
    call: missing("call"),
    callEach: missing("callEach"),
    continueAsNew: missing("continueAsNew"),
    postpone: missing("postpone"),
  };
  return override(ctx, overrides);
}

export function makeFakeWorker(overrides: Partial<Worker>): Worker {
  let [isPaused, concurrency] = [false, 10];
  const worker: Worker = {
    get isPaused() {
      return isPaused;
    },
    get concurrency() {
      return concurrency;
    },
    pause: () => void (isPaused = true),
    resume: () => void (isPaused = false),
    setConcurrency: (slots) => void (concurrency = slots),
    on: () => worker,
    off: () => worker,
    start: () => Promise.resolve(),
    stop: () => Promise.resolve(),
    replay: throwing("fakeWorker", "replay"),
  };
  return override(worker, overrides);
}

function throwing(maker: string, member: string): () => never {
  return () => {
    throw new Error(
      `${member} needs a node: use createTestNode, or give your own in ${maker}({ ${member} })`,
    );
  };
}

/** Methods are copied, so that mocks stay mocks. Other members follow `overrides`, which may change them. */
function override<Fake extends object>(fake: Fake, overrides: Partial<Fake>): Fake {
  for (const key of Object.keys({ ...fake, ...overrides }) as (keyof Fake)[]) {
    const given = overrides[key];
    if (typeof given === "function") {
      // A method of a class may use the private fields of its instance.
      fake[key] = Object.hasOwn(overrides, key) ? given : given.bind(overrides);
    } else if (given !== undefined) {
      Object.defineProperty(fake, key, {
        get: () => overrides[key],
        set: (value) => Reflect.set(overrides, key, value),
        enumerable: true,
        configurable: true,
      });
    }
  }
  return fake;
}

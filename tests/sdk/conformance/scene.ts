/**
 * Scene: the cluster as one test sees it, with handler names and a queue that no other test has.
 * @module
 */
import assert from "node:assert/strict";
import { wayPastBlockOf } from "../../support/past_block.ts";
import { parseValue } from "../../../runtime/json/values.ts";
import { writeJson } from "../../../sdk/typescript/client/json_text.ts";
import { FINAL_STATES, type JobView } from "../../support/client.ts";
import { Balancer } from "./balancer.ts";
import { Program, until } from "./program.ts";

/** API keys: one that may read and write, one that may only work, and one that sees no values. */
export const KEYS = {
  admin: "conformance-admin-key",
  user: "conformance-user",
  worker: "conformance-worker",
  observer: "conformance-observer",
} as const;

/** One action of a script. */
export type Action = Readonly<Record<string, unknown>>;

export const value = (value: unknown): Action => ({ op: "value", value });
export const say = (text: string): Action => ({ op: "say", text });
export const step = (name: string, ...actions: Action[]): Action => ({
  op: "step",
  name,
  do: actions,
});
export const caught = (...actions: Action[]): Action => ({ op: "try", do: actions });
export const cursor = (value: unknown): Action => ({ op: "cursor", value });
/** A step that says and returns its name and key. */
export function work(name: string, key?: string): Action {
  const text = name + (key ?? "");
  return { ...step(name, say(text), value(text)), key };
}
/** It is skipped if there was a checkpoint when its list of actions began. */
export const fresh = (action: Action): Action => ({ ...action, fresh: true });
export const CURRENT: Action = { op: "current" };
export const CONTEXT: Action = { op: "context" };
export const CHECKPOINT: Action = { op: "checkpoint", value: "begun" };
export const UNTIL_STOPPED: Action = { op: "sleep", ms: 600_000 };
export const FAIL: Action = { op: "fail", name: "Flaky", message: "try again" };
export const FAIL_FIRST: Action = { ...FAIL, attempt: 1 };
/** The options of an at-most-once job, without the `retry` that scripts otherwise have. */
export const ONCE = { delivery: "at-most-once", retry: undefined };

/** Values that are easily damaged on the way. */
export const AWKWARD = {
  integers: [1970670598291982290n, -9007199254740993n, 123456789012345678901234567890n, 0, 1.5],
  "ключ 🔑": 'Grüße, 世界 👩‍👩‍👧 \u2028 "quoted" \\ \n \u0000 <&>',
  empty: [{}, [], "", null, false],
};

/** A job as the tests read it. */
export type Job = JobView & { readonly submitted: readonly string[] };

/** The outcomes of a job's attempts. */
export const outcomes = (job: Job): string[] => job.attempts.map(({ outcome }) => outcome);

/** What the scenes of a language share. */
export interface Stage {
  readonly nodes: readonly string[];
  readonly command: readonly string[];
  readonly settings: Readonly<Record<string, unknown>> | undefined;
}

export class Scene implements AsyncDisposable {
  readonly #owned = new AsyncDisposableStack();

  constructor(private readonly stage: Stage, readonly queue: string) {}

  /** The full name of one of the program's handlers. */
  name(handler: string): string {
    return `${this.queue}.${handler}`;
  }

  get nodes(): readonly string[] {
    return this.stage.nodes;
  }

  /** Ends it with the scene. */
  own<Part extends AsyncDisposable>(part: Part): Part {
    return this.#owned.use(part);
  }

  async balancer(nodes = this.nodes): Promise<Balancer> {
    return this.#owned.use(await Balancer.start(nodes));
  }

  /** Starts a worker, without waiting for it. */
  launch(settings: object = {}): Program {
    return this.#program("worker", {
      key: KEYS.worker,
      prefix: this.name(""),
      queues: [this.queue],
      concurrency: 50,
      leaseMs: 15_000,
      stopMs: 60_000,
      ...settings,
    });
  }

  async worker(settings: object = {}): Promise<Program> {
    const worker = this.launch(settings);
    await worker.ready();
    return worker;
  }

  client(settings: object = {}): Program {
    return this.#program("client", { key: KEYS.user, ...settings });
  }

  /** A request that must succeed, with all digits of its integers. With a key, it is repeated after an unknown outcome. */
  async api<Body>(method: string, path: string, body?: unknown, key?: string): Promise<Body> {
    const { status, text } = await until(async () => {
      const response = await fetch(this.stage.nodes[0] + path, {
        method,
        headers: {
          authorization: `Bearer ${KEYS.user}`,
          "content-type": "application/json",
          ...(key && { "idempotency-key": key }),
        },
        body: body === undefined ? null : writeJson(body),
      });
      const text = await response.text();
      const isRepeated = response.status === 503 || response.status === 504 && key !== undefined;
      return !isRepeated && { status: response.status, text };
    }, () => `an answer to ${method} ${path}`);
    assert.ok(status < 300, `${method} ${path}: ${status} ${text}`);
    return parseValue(text, true) as Body;
  }

  /** Retries a job, if need be past a block that has undone nothing. */
  async retryPastBlock(id: string): Promise<void> {
    const ids = [id];
    const { refusals } = await this.api<{ refusals?: { reason: string }[] }>(
      "POST",
      "/jobs/retry",
      { ids, dryRun: true },
    );
    await this.api("POST", `/job/${id}/retry`, wayPastBlockOf(refusals?.[0]?.reason)?.body);
  }

  /** Submits a job for a handler of the program, and returns its id. */
  async submit(handler: string, payload: unknown, options: object = {}): Promise<string> {
    const { idempotencyKey, ...fields }: { idempotencyKey?: string } = options;
    const job = { name: this.name(handler), payload, queue: this.queue, ...fields };
    return (await this.api<Job>("POST", "/job", job, idempotencyKey)).id;
  }

  script(actions: readonly Action[], options: object = {}): Promise<string> {
    const retry = { attempts: 3, backoff: "fixed", base: "50ms" };
    return this.submit("script", { do: actions }, { retry, ...options });
  }

  job(id: string): Promise<Job> {
    return this.api("GET", `/job/${encodeURIComponent(id)}`);
  }

  /** The lines of a job's log, without their times. */
  async log(id: string): Promise<string[]> {
    const path = `/job/${id}/logs?limit=500`;
    const { lines } = await this.api<{ lines: { text: string }[] }>("GET", path);
    return lines.map(({ text }) => text.slice(text.indexOf(" ") + 1));
  }

  /** All jobs in its queue. */
  async jobs(): Promise<Job[]> {
    const jobs: Job[] = [];
    for (let after = "";;) {
      const page = await this.api<{ jobs: Job[]; cursor: string | null }>(
        "GET",
        `/jobs?queue=${this.queue}&limit=500${after}`,
      );
      jobs.push(...page.jobs);
      if (page.cursor === null) return jobs;
      after = `&cursor=${encodeURIComponent(page.cursor)}`;
    }
  }

  async reach(id: string, wanted: (job: Job) => boolean): Promise<Job> {
    let job: Job;
    return await until(
      async () => wanted(job = await this.job(id)) && job,
      () => `${wanted} for ${writeJson(job)}`,
    );
  }

  /** Accepts the change for which the job is held. That is refused while the job's next try runs. */
  async acceptChange(id: string): Promise<void> {
    const accept = () =>
      this.api("POST", `/job/${id}/retry`, { acceptChange: true })
        .catch((error) => /: 409 /.test(error.message) ? false : Promise.reject(error));
    await until(accept, () => "the change to be accepted");
  }

  /** Waits until the job has finished, and checks how. */
  async ends(id: string, state = "completed"): Promise<Job> {
    const job = await this.reach(id, (job) => FINAL_STATES.has(job.state));
    assert.equal(job.state, state, writeJson(job).slice(0, 3_000));
    return job;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#owned.disposeAsync();
  }

  #program(mode: string, settings: object): Program {
    const { command, nodes } = this.stage;
    const all = { url: nodes.at(-1), ...this.stage.settings, ...settings };
    return this.#owned.use(new Program(command, mode, all));
  }
}

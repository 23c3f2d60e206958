/**
 * Runs a random program with waits in a handler. The simulator and the guarantees test both use it.
 *
 * Real timing decides its races, but not its result: expected.ts works that out from the program alone. The guarantees
 * test copies this file into handlers folders, so it imports only types.
 * @module
 */
import type { HandlerContext } from "../../handler/define.ts";

/** A job that a workflow creates. */
export interface Child {
  readonly handler: string;
  readonly queue: string;
  readonly workflow: Workflow;
}

/** What can take part in a race. A wait that isn't `named` has its default name, which others share. */
export type Racer =
  | { readonly op: "step"; readonly ms: number }
  | { readonly op: "sleep"; readonly ms: number; readonly named: boolean }
  /** Waits for a signal that nobody sends. */
  | { readonly op: "time-out"; readonly ms: number }
  | { readonly op: "call"; readonly child: Child; readonly named: boolean };

export type Statement =
  | Racer
  | { readonly op: "log" }
  /** A step that throws an error that is not retried. */
  | { readonly op: "throw" }
  /** Fails attempts 1 to `attempts`. */
  | { readonly op: "flake"; readonly attempts: number }
  /** Takes the next signal. Its first three tries give up after `ms`, by a time-out or in a race. */
  | {
    readonly op: "signal";
    readonly name: string;
    readonly rival: "none" | "timeout" | "sleep" | "step";
    readonly ms: number;
  }
  | { readonly op: "submit"; readonly child: Child }
  | {
    readonly op: "each";
    readonly child: Omit<Child, "workflow">;
    readonly items: readonly Workflow[];
    readonly concurrency: number;
    /** Only with a `concurrency` of 1, so that it is certain which items are skipped. */
    readonly maxFailures?: number;
  }
  | { readonly op: "loop"; readonly times: number; readonly body: Workflow }
  | {
    readonly op: "try";
    readonly body: Workflow;
    readonly caught: Workflow;
    readonly last: Workflow;
  }
  | { readonly op: "all"; readonly branches: readonly Workflow[] }
  /** The `racers` are all awaited after the race. `outsider` can't win, and is abandoned. */
  | { readonly op: "race"; readonly racers: readonly Racer[]; readonly outsider?: Racer };

export type Workflow = readonly Statement[];

/** A child's label is its parent's id and the path of its statement. */
export interface WorkflowPayload {
  readonly label: string;
  readonly workflow: Workflow;
}

/** The part of a job's result that the workflow returns. */
export interface WorkflowResult {
  readonly values: readonly unknown[];
}

/** What every replay must see alike: a statement's value, or the winner of a race. */
export interface Observation {
  readonly path: string;
  readonly json: string;
}

/** The test that runs the workflow. */
export interface Host {
  /** It runs in a step. `path` is there if the workflow awaits that step. */
  work(ms: number, path?: string): Promise<void>;
  observe(observation: Observation): void;
  /** Further fields for the payloads of children. */
  readonly payload?: object;
}

export const FLAKE = "Flake";
/** More than any workflow's `flake` fails. */
export const WORKFLOW_ATTEMPTS = 3;
const RETRY = { attempts: WORKFLOW_ATTEMPTS, base: 100 };
const TRIES_WITH_RIVAL = 3;

export async function runWorkflow(
  ctx: HandlerContext,
  workflow: Workflow,
  host: Host,
): Promise<WorkflowResult> {
  return { values: await new Interpreter(ctx, host).run(workflow, "") };
}

/** A path is a statement's place, such as `2.b1.0`, with the rounds of loops, such as `2#1.0`. */
class Interpreter {
  constructor(private readonly ctx: HandlerContext, private readonly host: Host) {}

  async run(workflow: Workflow, prefix: string): Promise<unknown[]> {
    const values: unknown[] = [];
    for (const [at, statement] of workflow.entries()) {
      const path = `${prefix}${at}`;
      values.push(this.#observed(path, await this.#perform(statement, path) ?? null));
    }
    return values;
  }

  async #perform(statement: Statement, path: string): Promise<unknown> {
    const { ctx } = this;
    switch (statement.op) {
      case "log":
        return ctx.log(`passed ${path}`);
      case "throw":
        return await ctx.step(path, () => {
          throw Object.assign(new Error(`thrown at ${path}`), { retryable: false });
        });
      case "flake":
        if (ctx.attempt > statement.attempts) return;
        throw Object.assign(new Error(`flaked at ${path}`), { name: FLAKE });
      case "signal":
        return await this.#signal(statement, path);
      case "submit": {
        const { handler, queue, workflow } = statement.child;
        const id = await ctx.submit(handler, this.#payload(path, workflow), {
          queue,
          retry: RETRY,
        });
        return void this.#observed(`${path} id`, id);
      }
      case "each":
        return await this.#each(statement, path);
      case "loop": {
        const rounds: unknown[] = [];
        while (rounds.length < statement.times) {
          rounds.push(await this.run(statement.body, `${path}#${rounds.length}.`));
        }
        return rounds;
      }
      case "try":
        try {
          return await this.run(statement.body, `${path}.`);
        } catch (error) {
          if (!/^thrown at/.test((error as Error).message)) throw error;
          return [(error as Error).message, await this.run(statement.caught, `${path}.c`)];
        } finally {
          await this.run(statement.last, `${path}.f`);
        }
      case "all":
        return await Promise.all(
          statement.branches.map((branch, at) => this.run(branch, `${path}.b${at}.`)),
        );
      case "race": {
        const { racers, outsider } = statement;
        const running = racers.map((racer, at) => this.#start(racer, `${path}.r${at}`));
        const abandoned = outsider === undefined ? [] : [this.#start(outsider, `${path}.o`)];
        this.#observed(`${path} winner`, await Promise.race([...running, ...abandoned]));
        return await Promise.all(running);
      }
      default:
        return await this.#start(statement, path);
    }
  }

  /** Not `async`, so that a race gets the promises of `ctx` themselves. */
  #start(racer: Racer, path: string): Promise<unknown> {
    const { ctx } = this;
    const name = nameOf(path);
    switch (racer.op) {
      case "step":
        return ctx.step(path, () => this.host.work(racer.ms, path).then(() => path));
      case "sleep":
        return ctx.sleep(racer.ms, racer.named ? { name } : {}).then(() => path);
      case "time-out":
        return ctx.waitFor("never", { timeout: racer.ms }).then((body) => body ?? path);
      case "call": {
        const { handler, queue, workflow } = racer.child;
        const options = { queue, retry: RETRY, ...(racer.named && { name }) };
        return ctx.call<WorkflowResult>(handler, this.#payload(path, workflow), options)
          .then(({ values }) => [path, values]);
      }
    }
  }

  async #signal({ name, rival, ms }: Statement & { op: "signal" }, path: string): Promise<unknown> {
    const { ctx } = this;
    for (let tries = 0; rival !== "none" && tries < TRIES_WITH_RIVAL; tries++) {
      const body = await (rival === "timeout"
        ? ctx.waitFor(name, { timeout: ms })
        : Promise.race([ctx.waitFor(name), this.#rival(rival, ms, `${path} ${tries}`)]));
      if (this.#observed(`${path} try ${tries}`, body ?? null) !== null) {
        return body;
      }
    }
    return await ctx.waitFor(name);
  }

  #rival(rival: "sleep" | "step", ms: number, name: string): Promise<unknown> {
    return rival === "sleep" ? this.ctx.sleep(ms) : this.ctx.step(name, () => this.host.work(ms));
  }

  async #each(
    { child, items, concurrency, maxFailures }: Statement & { op: "each" },
    path: string,
  ) {
    const payloads = items.map((item, at) => this.#payload(`${path}.i${at}`, item));
    const options = { queue: child.queue, retry: RETRY, concurrency, maxFailures };
    const batch = await this.ctx.callEach<WorkflowResult>(child.handler, payloads, options);
    return await this.ctx.step(path, async () => {
      const outcomes: unknown[] = [];
      for await (const one of batch) {
        outcomes.push(
          one.state === "completed"
            ? one.result.values
            : one.skipped
            ? "skipped"
            : one.error.message,
        );
      }
      return outcomes;
    });
  }

  #payload(path: string, workflow: Workflow): WorkflowPayload {
    return { ...this.host.payload, label: `${this.ctx.jobId} ${path}`, workflow };
  }

  #observed<Value>(path: string, value: Value): Value {
    this.host.observe({ path, json: JSON.stringify(value) });
    return value;
  }
}

/** The waits of all rounds of a loop have the same names. */
function nameOf(path: string): string {
  return path.replaceAll(/#\d+/g, "");
}

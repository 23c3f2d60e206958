/**
 * The handler of the guarantees test. It runs the program in the job's payload, and appends everything that it does to
 * the file `record`, so that the test can judge the nodes without believing them.
 *
 * The test copies this file into each node's handlers folder, so it imports only types.
 * @module
 */
import type { HandlerContext } from "orrery";
import type { Observation, runWorkflow, Workflow } from "../../../sim/workflows/interpreter.ts";

/** One instruction. `path` is its place in the program, such as `2.0.1`. */
export type Instruction =
  | { readonly op: "work"; readonly ms: number }
  /** Runs until the test opens the gate, or the attempt is aborted. */
  | { readonly op: "hold"; readonly gate: string }
  | { readonly op: "log" | "checkpoint" | "postpone" }
  /** Throws, or waits for the time-out, in attempts 1 to `attempts`. */
  | { readonly op: "throw" | "hang"; readonly attempts: number }
  | { readonly op: "step"; readonly name: string; readonly body: Program }
  | { readonly op: "parallel"; readonly body: Program }
  | {
    readonly op: "submit";
    readonly name: string;
    readonly program: Program;
    readonly options: { readonly queue: string; readonly delay?: number };
  };

export type Program = readonly Instruction[];

/** The payload of every job. A child's label is its parent's id and the path of the instruction. */
export interface Payload {
  readonly label: string;
  readonly program: Program;
  /** Runs after the program. */
  readonly workflow?: Workflow;
  readonly uniqueKey?: string;
}

/** What a program or a step returns: the attempt that ran it, and the ids of its children by path. */
export interface Returned {
  readonly fence: number;
  readonly children: Readonly<Record<string, string>>;
  /** The result of the job's workflow. */
  readonly values?: readonly unknown[];
}

/** A checkpoint: the attempt's fence, and how many checkpoints that attempt has made. */
export type Checkpoint = readonly [fence: number, count: number];

/** What a step emits before its work and after it. */
export interface Chunk {
  readonly path: string;
  readonly fence: number;
  readonly part: "before" | "after";
}

type Event =
  | {
    readonly what: "begin";
    readonly pid: number;
    readonly attempt: number;
    readonly dueMs: number;
    readonly checkpoint: Checkpoint | null;
  }
  | { readonly what: "end"; readonly how: "returned" | "threw" | "aborted" }
  /** Its signal fired. No end follows if it then waits for the store beyond its grace period. */
  | { readonly what: "signalled" }
  | { readonly what: "step-ran"; readonly path: string }
  | { readonly what: "step-resolved"; readonly path: string; readonly ranBy: number }
  | { readonly what: "emitted"; readonly chunk: Chunk }
  | { readonly what: "checkpoint"; readonly checkpoint: Checkpoint }
  | { readonly what: "observed" } & Observation
  | { readonly what: "postpone"; readonly untilMs: number };

/** One line of the record. `process` names one life of one node, such as `a.2`. */
export type Entry = Event & {
  readonly job: string;
  readonly fence: number;
  readonly process: string;
  readonly atMs: number;
};

export const PLANNED_ERROR = "PlannedError";
const POSTPONE_MS = 1_100;

/** A handler of this name. */
export function handlerNamed(name: string, workflows: typeof runWorkflow) {
  return {
    name,
    grace: "1s",
    async run(ctx: HandlerContext, { program, workflow }: Payload): Promise<Returned> {
      const attempt = new Attempt(ctx, hasCheckpoint(program));
      attempt.note({
        what: "begin",
        pid: Deno.pid,
        attempt: ctx.attempt,
        dueMs: ctx.scheduledFor.getTime(),
        checkpoint: attempt.resumes ? ctx.lastCheckpoint as Checkpoint | null : null,
      });
      ctx.signal.addEventListener("abort", () => attempt.note({ what: "signalled" }));
      try {
        const returned = await attempt.run(program, "");
        const result = workflow && await workflows(ctx, workflow, {
          work: (ms, path) => attempt.emitAround(path, () => attempt.sleep(ms)),
          observe: (observation) => attempt.note({ what: "observed", ...observation }),
          payload: { program: [] },
        });
        attempt.note({ what: "end", how: "returned" });
        return { ...returned, ...result };
      } catch (error) {
        attempt.note({ what: "end", how: ctx.signal.aborted ? "aborted" : "threw" });
        throw error;
      }
    },
  };
}

function hasCheckpoint(program: Program): boolean {
  return program.some((one) => one.op === "checkpoint" || "body" in one && hasCheckpoint(one.body));
}

class Attempt {
  #checkpoints = 0;

  /** `resumes`: it reads its checkpoint, so it may submit jobs only in steps. */
  constructor(private readonly ctx: HandlerContext, readonly resumes: boolean) {}

  note(event: Event): void {
    const { jobId: job, fence } = this.ctx;
    const process = Deno.env.get("NODE_LIFE") ?? "";
    const entry: Entry = { ...event, job, fence, process, atMs: Date.now() };
    Deno.writeTextFileSync("record", `${JSON.stringify(entry)}\n`, { append: true });
  }

  async run(program: Program, prefix: string): Promise<Returned> {
    const children = {};
    for (const [at, instruction] of program.entries()) {
      Object.assign(children, await this.#perform(instruction, `${prefix}${at}`));
    }
    return { fence: this.ctx.fence, children };
  }

  /** Returns the children that the instruction submitted. */
  async #perform(instruction: Instruction, path: string): Promise<Returned["children"] | void> {
    const { ctx } = this;
    switch (instruction.op) {
      case "work":
        return await this.sleep(instruction.ms);
      case "hold":
        while (!isOpen(instruction.gate)) await this.sleep(200);
        return;
      case "log":
        return ctx.log("at", path);
      case "checkpoint": {
        const checkpoint = [ctx.fence, ++this.#checkpoints] as const;
        await ctx.checkpoint(checkpoint);
        return this.note({ what: "checkpoint", checkpoint });
      }
      case "postpone": {
        // Only the first attempt that gets here postpones.
        if (await ctx.step("postpone", () => ctx.fence, { key: path }) !== ctx.fence) return;
        const untilMs = Date.now() + POSTPONE_MS;
        this.note({ what: "postpone", untilMs });
        return ctx.postpone(new Date(untilMs));
      }
      case "throw":
        if (ctx.attempt > instruction.attempts) return;
        throw Object.assign(new Error(`thrown at ${path}`), { name: PLANNED_ERROR });
      case "hang":
        while (ctx.attempt <= instruction.attempts) await this.sleep(60_000);
        return;
      case "step": {
        const { fence, children } = await ctx.step(instruction.name, () => {
          this.note({ what: "step-ran", path });
          const body = () => this.run(instruction.body, `${path}.`);
          // A step that has emitted can't save a checkpoint.
          return hasCheckpoint(instruction.body) ? body() : this.emitAround(path, body);
        }, { key: path });
        this.note({ what: "step-resolved", path, ranBy: fence });
        return children;
      }
      case "parallel": {
        const branches = instruction.body.map((one, at) => this.#perform(one, `${path}.${at}`));
        return Object.assign({}, ...await Promise.all(branches));
      }
      case "submit": {
        const { name, program, options } = instruction;
        const payload: Payload = { label: `${ctx.jobId} ${path}`, program };
        const submit = () => ctx.submit(name, payload, options);
        return {
          [path]: await (this.resumes ? ctx.step("submit", submit, { key: path }) : submit()),
        };
      }
    }
  }

  /** Only steps whose paths end with an even digit emit, so that others are tested too. */
  async emitAround<Result>(path: string | undefined, work: () => Promise<Result>): Promise<Result> {
    const { ctx } = this;
    if (path === undefined || !/[02468]$/.test(path)) return await work();
    const emit = (part: Chunk["part"]) => {
      const chunk = { path, fence: ctx.fence, part };
      this.note({ what: "emitted", chunk });
      return ctx.emit(chunk);
    };
    await emit("before");
    const result = await work();
    await emit("after");
    return result;
  }

  sleep(ms: number): Promise<void> {
    const { signal } = this.ctx;
    signal.throwIfAborted();
    return new Promise((resolve, reject) => {
      const abort = () => {
        clearTimeout(timer);
        reject(signal.reason);
      };
      const timer = setTimeout(() => {
        signal.removeEventListener("abort", abort);
        resolve();
      }, ms);
      signal.addEventListener("abort", abort, { once: true });
    });
  }
}

function isOpen(gate: string): boolean {
  try {
    return Deno.statSync(`gates/${gate}`).isFile;
  } catch {
    return false;
  }
}

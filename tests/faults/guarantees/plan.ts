/**
 * Draws the plan of one run from its seed: rounds of requests, each around a fault.
 *
 * The seed fixes what is asked and what breaks. Real processes decide how these interleave, so a seed that failed once
 * may need several runs to fail again.
 * @module
 */
import type { SubmitOptions } from "../../../sdk/typescript/client.ts";
import { drawWorkflow } from "../../../sim/workflows/draw.ts";
import { expectedOf } from "../../../sim/workflows/expected.ts";
import { WORKFLOW_ATTEMPTS } from "../../../sim/workflows/interpreter.ts";
import { Random } from "../../../sim/world/random.ts";
import type { Payload, Program } from "./interpreter.ts";
import { drawProgram, drawSteadySteps, HANDLERS } from "./programs.ts";

export interface PlannedJob {
  readonly name: string;
  readonly payload: Payload;
  readonly options: SubmitOptions;
}

export interface QueueSettings {
  readonly paused?: boolean;
  readonly concurrency?: number | null;
  readonly rate?: { readonly limit: number; readonly per: "second" } | null;
  readonly perKey?: { readonly concurrency?: number; readonly ordered?: boolean } | null;
}

export type Request =
  | { readonly kind: "submit"; readonly job: PlannedJob }
  /** Concurrent calls of `submit`, which the client sends as one batch. */
  | { readonly kind: "submit-together"; readonly jobs: readonly PlannedJob[] }
  | { readonly kind: "submit-many"; readonly jobs: readonly PlannedJob[] }
  | {
    readonly kind: "submit-and-cancel" | "submit-and-change";
    readonly job: PlannedJob;
    readonly afterMs: number;
  }
  /** Submits a job that waits, and spreads its signals over `withinMs`. */
  | { readonly kind: "workflow"; readonly job: PlannedJob; readonly withinMs: number }
  | { readonly kind: "flow"; readonly jobs: readonly (PlannedJob & { parents: number[] })[] }
  | { readonly kind: "settings"; readonly queue: string; readonly settings: QueueSettings };

/** `node` is an index, of which a site with fewer nodes takes the remainder. */
export type Fault =
  | { readonly kind: "kill" | "drain" | "pause"; readonly node: number; readonly ms: number }
  | { readonly kind: "outage"; readonly how: "stopped" | "silent"; readonly ms: number }
  | { readonly kind: "worker"; readonly how: "kill" | "drain" | "pause"; readonly ms: number }
  | {
    readonly kind: "deploy";
    readonly handler: string;
    /** The nodes that get the handler, in turn. The others never do. */
    readonly nodes: readonly number[];
    readonly how: "restart" | "reload";
  };

export interface Round {
  /** The gate that this round's long jobs wait for. */
  readonly gate: string;
  /** Submitted before the faults, to be hit by them. */
  readonly before: readonly PlannedJob[];
  readonly requests: readonly { readonly atMs: number; readonly request: Request }[];
  /** They begin together. */
  readonly faults: readonly Fault[];
}

export interface Plan {
  /** The program of a schedule that fires throughout the run. */
  readonly scheduled: Program;
  readonly rounds: readonly Round[];
}

export const INITIAL_QUEUES: Readonly<Record<string, QueueSettings>> = {
  limited: { concurrency: 4 },
  long: { concurrency: 3 },
  paced: { rate: { limit: 10, per: "second" } },
  tenants: { perKey: { concurrency: 1 } },
};
/** The queue with `perKey.ordered`. Released versions don't have that, so their plans leave it out. */
export const ORDERED_QUEUE = "ordered";
/** The slots that the queues `team.a` and `team.b` share. */
export const TEAM_SLOTS = 3;

export const WORKER_LEASE_MS = 5_000;

const FAULTS = ["kill", "drain", "pause", "outage", "deploy"] as const;
const QUEUES = ["default", "default", "default", "limited", "paced", "tenants", "team.a", "team.b"];
/** The requests of a round are spread over this time. */
const ROUND_MS = 4_000;

/** One round for each kind of fault, in a random order. A long plan has more requests, and faults that meet. */
export function drawPlan(
  seed: number,
  { long, source }: { readonly long: boolean; readonly source: string | undefined },
): Plan {
  const random = new Random(seed);
  const rounds = shuffled(random, FAULTS).map((kind, at) => {
    const drawer = new RoundDrawer(random.fork(`round ${at}`), `r${at}`);
    const round = drawer.draw(kind, long);
    const ordered = source === undefined ? drawer.orderedRequests(long ? 8 : 3) : [];
    // Workflows take a few seconds, which a short plan doesn't have after its last round.
    const count = long ? 12 : at < FAULTS.length - 1 ? 4 : 0;
    const workflows = source === undefined ? drawer.workflowRequests(count) : [];
    return { ...round, requests: [...round.requests, ...ordered, ...workflows] };
  });
  return { scheduled: [{ op: "step", name: "load", body: [{ op: "log" }] }], rounds };
}

class RoundDrawer {
  #jobs = 0;

  constructor(private readonly random: Random, private readonly gate: string) {}

  draw(kind: typeof FAULTS[number], long: boolean): Round {
    const { random, gate } = this;
    const fault = this.#fault(kind);
    const second = kind === "outage" ? random.pick(["kill", "pause"] as const) : "outage";
    const faults = long && random.chance(0.3) ? [fault, this.#fault(second)] : [fault];
    // A short plan pauses the remote worker together with a node, which takes no further time.
    const ofWorker = random.fork("worker");
    if (long ? ofWorker.chance(0.4) : kind === "pause") {
      const how = long ? ofWorker.pick(["kill", "drain", "pause"] as const) : "pause";
      faults.push({ kind: "worker", how, ms: how === "pause" ? WORKER_LEASE_MS + 1_500 : 500 });
    }
    const hold: Program = [{ op: "hold", gate }];
    const before = [
      ...times(8, () => this.#plain(hold, { queue: random.pick(["default", "long"]) })),
      ...times(4, () => this.#plain(drawSteadySteps(random), { retry: { attempts: 1 } })),
      ...times(
        long && random.chance(0.05) ? 36 : 1,
        () => this.#plain(hold, { delivery: "at-most-once" }),
      ),
    ];
    const requests = times(long ? 40 : 10, () => this.#request());
    if (fault.kind === "deploy") {
      const job = () => ({ ...this.#job(), name: fault.handler });
      requests.push(...times(4, (): Request => ({ kind: "submit-many", jobs: times(3, job) })));
    }
    const timed = requests.map((request) => ({ atMs: random.int(0, ROUND_MS), request }));
    return { gate, before, requests: timed, faults };
  }

  /** Requests for the jobs of two ordered keys. */
  orderedRequests(count: number): Round["requests"] {
    const { random } = this;
    const job = () =>
      this.#plain(drawProgram(random), {
        queue: ORDERED_QUEUE,
        concurrencyKey: random.pick(["acme", "globex"]),
        retry: { attempts: random.int(1, 3), base: 100 },
        priority: random.int(0, 9),
        ...(random.chance(0.2) && { delay: random.int(50, 1_000) }),
      });
    const request = (): Request =>
      random.chance(0.5)
        ? { kind: "submit-many", jobs: times(3, job) }
        : random.chance(0.7)
        ? { kind: "submit", job: job() }
        : { kind: "submit-and-cancel", job: job(), afterMs: random.int(0, 600) };
    return times(count, () => ({ atMs: random.int(0, ROUND_MS), request: request() }));
  }

  /** Requests for jobs that wait. They begin before the round's fault, or in its first moments. */
  workflowRequests(count: number): Round["requests"] {
    const { random } = this;
    const choices = { handlers: HANDLERS, queues: ["default", "default", "team.a"], msMax: 400 };
    const request = (): Request => {
      const workflow = drawWorkflow(random, choices);
      const queue = random.pick([...QUEUES, ORDERED_QUEUE]);
      const plain = this.#plain([], {
        id: `workflow-${this.gate}-${this.#jobs}`,
        queue,
        retry: { attempts: WORKFLOW_ATTEMPTS, base: 100 },
        ...((queue === "tenants" || queue === ORDERED_QUEUE) && { concurrencyKey: "acme" }),
      });
      const job = { ...plain, payload: { ...plain.payload, workflow } };
      return expectedOf(workflow).signals.length === 0 && random.chance(0.4)
        ? { kind: "submit-and-cancel", job, afterMs: random.int(0, 1_500) }
        : { kind: "workflow", job, withinMs: random.int(0, ROUND_MS / 2) };
    };
    return times(count, () => ({ atMs: random.int(0, 1_000), request: request() }));
  }

  #fault(kind: typeof FAULTS[number]): Fault {
    const { random } = this;
    const node = random.int(0, 2);
    switch (kind) {
      case "kill":
      case "drain":
        return { kind, node, ms: random.pick([0, 500, 3_500]) };
      case "pause":
        // Long enough, most of the time, for the other nodes to take its jobs.
        return { kind, node, ms: random.chance(0.8) ? random.int(5_000, 7_000) : 1_500 };
      case "outage":
        return { kind, how: random.pick(["stopped", "silent"]), ms: random.int(1_000, 4_500) };
      case "deploy":
        return {
          kind,
          handler: `new-in-${this.gate}`,
          nodes: shuffled(random, [0, 1, 2]).slice(0, random.int(1, 3)),
          how: random.pick(["restart", "restart", "reload"]),
        };
    }
  }

  #request(): Request {
    const { random } = this;
    const roll = random.next();
    if (roll < 0.15) {
      const job = () => random.chance(0.2) ? this.#uniqueJob() : this.#job();
      return { kind: "submit-together", jobs: times(random.int(2, 4), job) };
    }
    if (roll < 0.5) return { kind: "submit", job: this.#job() };
    if (roll < 0.56) return { kind: "submit", job: this.#uniqueJob() };
    if (roll < 0.62) return { kind: "submit", job: this.#jobThatTimesOut() };
    if (roll < 0.68) return { kind: "submit-many", jobs: times(5, () => this.#job()) };
    if (roll < 0.8) {
      const kind = random.chance(0.6) ? "submit-and-cancel" : "submit-and-change";
      return { kind, job: this.#job(), afterMs: random.int(0, 600) };
    }
    if (roll < 0.87) {
      const jobs = times(random.int(2, 4), (at) => ({
        ...this.#plain(drawProgram(random), { retry: { attempts: random.int(2, 3), base: 100 } }),
        parents: times(at, (parent) => parent).filter(() => random.chance(0.6)),
      }));
      return { kind: "flow", jobs };
    }
    const [queue, settings] = random.pick<[string, QueueSettings]>([
      ["limited", { concurrency: random.pick([2, 4, 8, null]) }],
      ["limited", { paused: random.chance(0.5) }],
      ["paced", { rate: { limit: random.pick([5, 10, 50]), per: "second" } }],
      ["tenants", { perKey: { concurrency: random.int(1, 3) } }],
    ]);
    return { kind: "settings", queue, settings };
  }

  #job(): PlannedJob {
    const { random } = this;
    const queue = random.pick(QUEUES);
    return this.#plain(drawProgram(random), {
      queue,
      retry: { attempts: random.pick([1, 2, 3, 3]), base: 100 },
      ...(queue === "tenants" && { concurrencyKey: random.pick(["acme", "globex", "initech"]) }),
      ...(random.chance(0.2) && { id: `own-${this.gate}-${this.#jobs}` }),
      ...(random.chance(0.2) && { priority: random.int(1, 9) }),
      ...(random.chance(0.25) && { delay: random.int(50, 2_000) }),
      ...(random.chance(0.1) && { expires: random.pick(["1s", "3s"]) }),
      ...(random.chance(0.08) && { delivery: "at-most-once" as const, retry: { attempts: 1 } }),
    });
  }

  #uniqueJob(): PlannedJob {
    const key = this.random.pick(["report", "sync"]);
    const job = this.#plain(drawProgram(this.random), { unique: { key, onConflict: "keep" } });
    return { ...job, payload: { ...job.payload, uniqueKey: key } };
  }

  #jobThatTimesOut(): PlannedJob {
    const hang = [{ op: "hang", attempts: 1 }] as const;
    const program = this.random.pick<Program>([hang, [{ op: "step", name: "load", body: hang }]]);
    return this.#plain(program, { timeout: "500ms", retry: { attempts: 3, base: 100 } });
  }

  #plain(program: Program, options: SubmitOptions): PlannedJob {
    const label = `${this.gate}-${this.#jobs++}`;
    return { name: this.random.pick(HANDLERS), payload: { label, program }, options };
  }
}

function times<Item>(length: number, make: (at: number) => Item): Item[] {
  return Array.from({ length }, (_, at) => make(at));
}

function shuffled<Item>(random: Random, items: readonly Item[]): Item[] {
  const left = [...items];
  return items.map(() => left.splice(random.int(0, left.length - 1), 1)[0] as Item);
}

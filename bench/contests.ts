/**
 * Contests: the comparisons, their sizes and their targets.
 *
 * @module
 */
import type { Workload } from "./workloads.ts";

/** The programs that Orrery is compared with, and their names in the table. */
export const PEERS = {
  "bullmq": "BullMQ",
  "bullmq-sandboxed": "BullMQ, sandboxed",
  "bee-queue": "bee-queue",
  "bunqueue": "bunqueue",
  "bunqueue-durable": "bunqueue, `durable`",
} as const;

/** One of {@link PEERS}. */
export type Peer = keyof typeof PEERS;
/** A measured program. */
export type Side = "orrery" | Peer;

/** A figure that all sides measure. */
export interface Figure {
  readonly key: string;
  readonly title: string;
  /** For Orrery's own figure, and for Orrery ÷ a peer. */
  readonly targets?: Partial<Record<Side, Target>>;
}

/** A bound from below or from above. */
export type Target = { readonly least: number } | { readonly most: number };

/** How a contest is run. */
export type ContestMode =
  /** Both in their own process, called directly. `handler` is Orrery's. */
  | {
    readonly kind: "direct";
    readonly handler: "bench-inline" | "bench-worker";
    readonly workload: (seconds: number) => Workload;
  }
  /** Both behind HTTP, under the load generator. */
  | {
    readonly kind: "http";
    readonly connections: number;
    /** Sent with every request; the competitor ignores them. */
    readonly headers: Readonly<Record<string, string>>;
  };

/** One contest. */
export interface Contest {
  readonly name: string;
  readonly mode: ContestMode;
  readonly peers: readonly Peer[];
  readonly figures: readonly Figure[];
  /** It takes minutes, and runs only when it is named. */
  readonly long?: true;
}

const SLOTS = 100;

/** The contests with their targets for `store`, in the order in which they are run. */
export function contestsOn(store: "sqlite" | "redis"): readonly Contest[] {
  const onRedis = store === "redis";
  const peers: Peer[] = ["bullmq", onRedis ? "bee-queue" : "bunqueue"];
  const least = (redis: number, sqlite: number) => ({ least: onRedis ? redis : sqlite });
  const drain = (
    seconds: number,
  ) => ({ kind: "drain", seconds, jobs: 20_000, slots: SLOTS } as const);
  return [
    {
      name: "submit",
      mode: direct((seconds) => ({ kind: "submit", seconds, inFlight: 50 })),
      peers: onRedis ? peers : [...peers, "bunqueue-durable"],
      figures: rate("submit one by one, 50 in flight", { bullmq: least(1, 1.1) }),
    },
    {
      name: "bulk",
      mode: direct((seconds) => ({ kind: "bulk", seconds, batch: 1_000 })),
      peers,
      figures: rate("bulk submit, batches of 1,000", { bullmq: least(2, 1.5) }),
    },
    overHttp("http", "the id", { prefer: "return=minimal" }),
    overHttp("http-whole", "the whole job", {}),
    {
      name: "drain-inline",
      mode: direct(drain),
      peers: peers.toReversed(),
      figures: rate("drain 20,000 no-ops, inline", { bullmq: least(1.3, 1.6) }),
    },
    {
      name: "drain-worker",
      mode: { kind: "direct", handler: "bench-worker", workload: drain },
      peers: onRedis ? ["bullmq", "bullmq-sandboxed"] : ["bullmq"],
      figures: rate("drain 20,000 no-ops, sandboxed", {
        "bullmq": least(0.9, 1),
        "bullmq-sandboxed": { least: 3 },
      }),
    },
    paced(peers, onRedis ? 3 : 15),
    {
      name: "lag",
      mode: direct(() => ({ kind: "lag", jobs: 2_000, overMs: 2_000, pending: 0, slots: SLOTS })),
      peers: ["bullmq"],
      figures: [bounded("p99Ms", "2,000 one-time jobs over 2 s, lag p99, ms", 15)],
    },
    ...[0, 200_000, 1_000_000].map((pending) => lagWith(pending, onRedis ? 15 : 5)),
  ];
}

function direct(workload: (seconds: number) => Workload): ContestMode {
  return { kind: "direct", handler: "bench-inline", workload };
}

/** BullMQ's route answers with the job's id; Orrery's can, and by default answers with the whole job. */
function overHttp(name: string, answer: string, headers: Record<string, string>): Contest {
  return {
    name,
    mode: { kind: "http", connections: 64, headers },
    peers: ["bullmq"],
    figures: [
      ...rate(`submit over HTTP, answered with ${answer}`, { bullmq: { least: 1 } }),
      { key: "p99Ms", title: "its p99, ms" },
    ],
  };
}

function paced(peers: readonly Peer[], p99Ms: number): Contest {
  const targets = { "orrery": { most: p99Ms }, "bee-queue": { most: 1 } };
  return {
    name: "paced",
    mode: direct((seconds) => ({ kind: "paced", seconds, perSecond: 1_000, slots: SLOTS })),
    peers,
    figures: [
      bounded("p50Ms", "submit to start at 1,000 jobs/s, p50, ms", 2),
      { key: "p99Ms", title: "its p99, ms", targets },
    ],
  };
}

function lagWith(pending: number, p99Ms: number): Contest {
  const title = `10,000 one-time jobs over 10 s, ${pending.toLocaleString("en")} pending`;
  return {
    name: `lag-${pending}`,
    mode: direct(() => ({ kind: "lag", jobs: 10_000, overMs: 10_000, pending, slots: SLOTS })),
    peers: ["bullmq"],
    figures: [
      bounded("p50Ms", `${title}, lag p50, ms`, 2),
      bounded("p99Ms", "its p99, ms", p99Ms),
      bounded("maxMs", "its maximum, ms", 50),
      bounded("early", "jobs started early", 0),
    ],
    long: true,
  };
}

function rate(title: string, targets: NonNullable<Figure["targets"]>): Figure[] {
  return [{ key: "jobsPerSecond", title: `${title}, jobs/s`, targets }];
}

function bounded(key: string, title: string, most: number): Figure {
  return { key, title, targets: { orrery: { most } } };
}

/**
 * Fleet: work as production has it, with many small workers, many handlers, and jobs that take time.
 *
 * The workers count their jobs themselves, so that waiting for the end of a round costs the nodes and the store nothing.
 * @module
 */
import process from "node:process";
import { setTimeout as sleep } from "node:timers/promises";
import { Random } from "../../../sim/world/random.ts";
import { addAll, PAYLOAD, type Timed } from "./cases.ts";
import type { Payload, Producer, Route, Side } from "./side.ts";

/** The usual fleet and its work. */
export const FLEET = {
  workers: 50,
  /** Of each worker. */
  slots: 1,
  /** The workers are divided among these. */
  processes: 1,
  nodes: 1,
  /** How many of the nodes the producer calls, in turn; 0: all. */
  ingress: 0,
  /** 1: a load balancer gives each request to the next node; 0: each worker stays at one. */
  balancer: 0,
  /** More than one: Orrery's Redis is a cluster. */
  primaries: 1,
  /** Added to each round trip to the store, and from the application to a node, in ms. */
  far: 0,
  /** Each worker has all of them. */
  handlers: 100,
  queues: 1,
  /** Values of `concurrencyKey`; 0: jobs have none. */
  tenants: 0,
  /** The concurrency of the queue; 0: it has no limit. */
  limit: 0,
  /** How long a job takes. */
  ms: 20,
  /** In a round. */
  jobs: 4_000,
  /** Jobs a second, each with a call of its own; 0: all are submitted at once, in batches. */
  rate: 0,
};

export type Shape = Readonly<typeof FLEET>;

/** From submission to start, for the jobs that have ended in this process and were not yet reported. */
const waitsMs: number[] = [];

/** Starts the workers that belong to the fleet's process number `part`. */
export async function startWorkers(
  side: Side,
  { address, shape, part }: {
    readonly address: string;
    readonly shape: Shape;
    readonly part: number;
  },
): Promise<void> {
  const urls = address.split(",");
  const names = Array.from({ length: shape.handlers }, (_, at) => handlerName(at));
  const run = async ({ sentMs }: Payload) => {
    const waitMs = nowMs() - sentMs!;
    await sleep(shape.ms);
    waitsMs.push(waitMs);
  };
  for (let at = part; at < shape.workers; at += shape.processes) {
    await side.join!(urls[at % urls.length]!, { names, slots: shape.slots, run });
  }
}

/** How long each job that has ended since the last call had waited for its start, in ms. */
export function takeWaits(): number[] {
  return waitsMs.splice(0);
}

/** Returns the function that submits the jobs of a round. */
export async function prepareRound(queue: Producer, shape: Shape): Promise<Timed> {
  const { jobs, rate, limit } = shape;
  if (limit > 0) await queue.limit!(limit);
  const routes = routesOf(shape);
  const jobAt = (at: number) => ({ ...routes[at]!, payload: { ...PAYLOAD, sentMs: nowMs() } });
  return async () => {
    if (rate === 0) await addAll(queue, jobs, jobAt);
    else await atRate(shape, (at) => queue.addRouted!(jobAt(at)));
    return jobs;
  };
}

/** Each handler, queue and tenant gets an equal part of the jobs, independently of the other two, and alike in every run. */
export function routesOf({ jobs, handlers, queues, tenants }: Shape): Route[] {
  const random = new Random(1);
  const [forQueues, forTenants] = [shuffled(jobs, random), shuffled(jobs, random)];
  return Array.from({ length: jobs }, (_, at) => ({
    name: handlerName(at % handlers),
    ...queues > 1 && { queue: `queue-${forQueues[at]! % queues}` },
    ...tenants > 0 && { concurrencyKey: `tenant-${forTenants[at]! % tenants}` },
  }));
}

/** No call waits for the one before, so a slow queue gets its jobs at the same times as a fast one. */
async function atRate({ jobs, rate }: Shape, call: (at: number) => Promise<unknown>) {
  const beganMs = nowMs();
  const calls: Promise<unknown>[] = [];
  for (let at = 0; at < jobs; at++) {
    const earlyMs = beganMs + at / rate * 1_000 - nowMs();
    if (earlyMs > 0) await sleep(earlyMs);
    calls.push(call(at));
  }
  await Promise.all(calls);
}

/** The numbers below `length`, in a random order. */
function shuffled(length: number, random: Random): number[] {
  const draws = Array.from({ length }, () => random.next());
  return [...draws.keys()].sort((one, other) => draws[one]! - draws[other]!);
}

function handlerName(at: number): string {
  return `shop.billing.tasks.send_invoice_${at}`;
}

/** Under Node.js, all processes of a machine share this clock. */
function nowMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

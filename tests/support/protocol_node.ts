/**
 * ProtocolNode: a node on a virtual clock, for tests that speak the worker protocol themselves.
 * @module
 */
import assert from "node:assert/strict";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { defineJob, type JobDefinition } from "../../handler/define.ts";
import type { z } from "../../deps.ts";
import type { workAnswerSchema, workerListSchema } from "../../gateway/workers/worker_views.ts";
import { makeWorld, type TestParts } from "../../node/test_node/test_node.ts";
import { eventLoopTurn } from "../../sim/world/virtual_time.ts";

export type Json = Record<string, unknown>;
export type Answer = z.output<typeof workAnswerSchema>;
export type Workers = z.output<typeof workerListSchema>;
export type Held = { readonly token: string };

export interface Job {
  readonly id: string;
  readonly state: string;
  readonly payload: unknown;
  readonly maxAttempts: number;
  readonly waiting: { readonly reason: string } | null;
  readonly error: ErrorReport | null;
  readonly attempts: readonly { readonly outcome: string; readonly error: ErrorReport | null }[];
}

export function only<Item>(items: readonly Item[] | undefined): Item {
  assert.equal(items?.length, 1);
  return items![0]!;
}

/** Keeps a slot of the node. */
const endless = defineJob({ name: "endless", run: () => new Promise<never>(() => {}) });

export async function protocolNode(
  config: Record<string, unknown> = {},
  handlers: readonly JobDefinition<never>[] = [],
  parts: Pick<TestParts, "log" | "store" | "boot"> = {},
) {
  const world = makeWorld({
    ...parts,
    handlers: [endless, ...handlers],
    config,
    startMs: Date.parse("2027-01-01T00:00:00Z"),
  });
  const { clock, gateway } = world;
  const until = async <Value>(promise: Promise<Value>): Promise<Value> => {
    let isOver = false;
    promise.finally(() => isOver = true).catch(() => {});
    for (let turns = 0; !isOver; turns++) await (turns < 3 ? eventLoopTurn() : clock.tick());
    return await promise;
  };
  const pass = (ms: number) => until(new Promise<void>((resolve) => clock.after(ms, resolve)));
  /** Sends a request; time passes only while the test waits with `until`. */
  const send = async (line: string, body?: unknown, signal?: AbortSignal) => {
    const [method = "", path] = line.split(" ");
    const response = await gateway.fetch(
      new Request(`http://localhost${path}`, {
        method,
        signal: signal ?? null,
        ...(body !== undefined &&
          { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
      }),
    );
    return { status: response.status, body: await response.json() as Answer };
  };
  const ask = async <Body>(line: string, body?: unknown): Promise<Body> => {
    const answer = await until(send(line, body));
    assert.ok(answer.status < 300, `${line}: ${JSON.stringify(answer.body)}`);
    return answer.body as Body;
  };
  const workerOf = (id: string, declared: Json = {}) => {
    const worker = { id, leaseMs: 4_000, handlers: [{ name: "greet" }], ...declared };
    let number = 0;
    const work = (body: Json) => ask<Answer>("POST /work", { worker, ...body });
    return {
      worker,
      work,
      nextPoll: (free = 1, waitMs = 1_000) => ({ number: ++number, free, waitMs }),
      poll: async (free = 1, waitMs = 1_000) =>
        (await work({ poll: { number: ++number, free, waitMs } })).attempts,
      report: async ({ token }: Held, ...reports: Json[]) =>
        (await work({ reports: reports.map((report) => ({ token, ...report })) })).verdicts,
      beat: async (held: Held[], more: Json = {}) => {
        const heartbeat = { held: held.map(({ token }) => token), finishedPoll: number, ...more };
        return (await work({ heartbeat })).stop;
      },
    };
  };
  while (!world.system.readiness().ready) await clock.tick();
  return {
    world,
    until,
    pass,
    send,
    ask,
    workerOf,
    submit: (job: Json = {}) => ask<Job>("POST /job", { name: "greet", ...job }),
    job: (id: string) => ask<Job>(`GET /job/${encodeURIComponent(id)}`),
  };
}

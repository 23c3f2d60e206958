/**
 * DeadlineNode: a node on a virtual clock, with handlers that take too long, for the tests of `sla.cancelAfter`.
 * @module
 */
import assert from "node:assert/strict";
import type { JobDefinition } from "../../mod.ts";
import type { Job } from "../../sdk/typescript/client/api_types.ts";
import { type Json, protocolNode } from "./protocol_node.ts";

/** The deadline of most jobs in these tests, ms. */
export const SPAN_MS = 20_000;
export const sla = { cancelAfter: SPAN_MS };
/** How late a cancellation may be on the virtual clock, ms. */
const LATE_MS_MAX = 1_500;

const HANDLERS: readonly JobDefinition<never>[] = [
  { name: "quick", run: () => "done" },
  { name: "broken", run: () => Promise.reject(new Error("broken")) },
  { name: "waits", run: (ctx) => ctx.waitFor("go") },
  {
    name: "hangs",
    run: ({ signal }) =>
      new Promise((_, reject) => signal.addEventListener("abort", () => reject(signal.reason))),
  },
];

export async function deadlineNode(handlers: readonly JobDefinition<never>[] = [], config = {}) {
  const logged: Json[] = [];
  const node = await protocolNode(config, [...HANDLERS, ...handlers], {
    log: (_level, message, fields) => void logged.push({ message, ...fields }),
  });
  const { ask, pass } = node;
  const job = (id: string) => ask<Job>(`GET /job/${encodeURIComponent(id)}`);
  const all = async (query: string) => (await ask<{ jobs: Job[] }>(`GET /jobs?${query}`)).jobs;
  const nowMs = () => node.world.clock.wallMs();
  return {
    ...node,
    job,
    all,
    nowMs,
    /** The lines of the node's log that have this event. */
    linesOf: (event: string) => logged.filter((line) => line.event === event),
    /** Submits a job with the usual deadline. */
    add: (id: string, name: string, more: Json = {}) =>
      ask<Job>("POST /job", { id, name, sla, ...more }),
    /** The text of a refusal. */
    async refusal(line: string, body: unknown): Promise<string> {
      const answer = await node.until(node.send(line, body));
      assert.ok(answer.status >= 400 && answer.status < 500, `${line}: ${answer.status}`);
      return JSON.stringify(answer.body);
    },
    /** Checks that the job is left alone until `atMs`, and that its deadline cancels it right after that. */
    async cancelsAt(id: string, atMs: number): Promise<Job> {
      if (nowMs() < atMs) await pass(atMs - nowMs());
      await pass(LATE_MS_MAX);
      const ended = await job(id);
      assert.deepEqual(
        [ended.state, ended.error?.name, ended.cancelledBy, Date.parse(ended.sla.cancelAt!)],
        ["cancelled", "JobDeadlineExceeded", "(deadline)", atMs],
      );
      const lateMs = Date.parse(ended.finishedAt!) - atMs;
      assert.ok(lateMs > 0 && lateMs <= LATE_MS_MAX, `${id} was cancelled ${lateMs} ms late`);
      return ended;
    },
  };
}

/** When the usual deadline of a job runs out that has just been submitted or retried, ms. */
export function endOf({ runAt }: Pick<Job, "runAt">): number {
  return Date.parse(runAt!) + SPAN_MS;
}

/**
 * SickWorker: two workers of one handler, of which one fails every attempt.
 * @module
 */
import assert from "node:assert/strict";
import type { Answer } from "./protocol_node.ts";

export const WORKERS = {
  sound: "0a1b2c3d4e5f6a7b_in_0000000000000001",
  sick: "9f8e7d6c5b4a3f2e_in_0000000000000002",
} as const;

const OUTCOMES = {
  sound: { kind: "completed" },
  sick: { kind: "failed", error: { name: "DiskError", message: "no space left" } },
} as const;

/** `ask` sends a request such as `"POST /job"`, and returns the answer's body. The queue is `images`. */
export function twoWorkers(ask: (line: string, body?: unknown) => Promise<unknown>) {
  let polls = 0;
  const work = async (who: keyof typeof WORKERS, body: object) => {
    const worker = {
      id: WORKERS[who],
      name: "images",
      host: `${who}-host`,
      leaseMs: 300_000,
      handlers: [{ name: "resize" }],
    };
    return await ask("POST /work", { worker, ...body }) as Answer;
  };
  return {
    /** Their backoff is an hour. */
    submit: (ids: readonly string[], attempts: number) => {
      const retry = { attempts, base: "1h", max: "1h" };
      return Promise.all(
        ids.map((id) => ask("POST /job", { id, name: "resize", queue: "images", retry })),
      );
    },
    /** Ends so many attempts. */
    run: async (who: keyof typeof WORKERS, count: number) => {
      for (let free = count; free > 0;) {
        const { attempts } = await work(who, { poll: { number: ++polls, free, waitMs: 1_000 } });
        const reports = attempts.map(({ token }) => ({ token, ...OUTCOMES[who] }));
        if (reports.length > 0) await work(who, { reports });
        free -= attempts.length;
      }
    },
    stop: async () => {
      const heartbeat = { held: [], finishedPoll: polls, state: "stopped" };
      for (const who of ["sound", "sick"] as const) await work(who, { heartbeat });
    },
  };
}

/** The same on real nodes, which get their requests in turn. */
export function twoWorkersAt(urls: readonly string[]) {
  let turn = 0;
  return twoWorkers(async (line, body) => {
    const [method = "", path] = line.split(" ");
    const response = await fetch(`${urls[turn++ % urls.length]}${path}`, {
      method,
      body: JSON.stringify(body),
      headers: { "content-type": "application/json" },
    });
    const text = await response.text();
    assert.ok(response.ok, `${line}: ${text}`);
    return JSON.parse(text);
  });
}

/**
 * VirtualNode: a node on a virtual clock, for tests that send plain requests and make the clock jump.
 * @module
 */
import assert from "node:assert/strict";
import { defineJob } from "../../mod.ts";
import { makeWorld, type TestParts } from "../../node/test_node/test_node.ts";
import { TimeKeeper } from "../../node/test_node/time_keeper.ts";

/** Long enough for a real request to a receiver on a busy machine, ms. */
const PATIENCE_MS = 20_000;

/** Starts at `now`. Its handlers `work` and `other` fail while their name is in `failing`. */
export function virtualNode(
  now: string,
  config: Readonly<Record<string, unknown>> = {},
  parts: Partial<Pick<TestParts, "log" | "handlers" | "store" | "boot">> = {},
) {
  const failing = new Set<string>();
  /** Every attempt: its job, its `ctx.scheduledFor`, and when it began. */
  const runs: { id: string; scheduledFor: string; at: string }[] = [];
  const handlers = ["work", "other"].map((name) =>
    defineJob({
      name,
      retry: { attempts: 1 },
      run(ctx) {
        const at = new Date(time.nowMs).toISOString();
        runs.push({ id: ctx.jobId, scheduledFor: ctx.scheduledFor.toISOString(), at });
        if (failing.has(name)) throw new Error("broken");
      },
    })
  );
  const world = makeWorld({
    ...parts,
    handlers: [...handlers, ...parts.handlers ?? []],
    config,
    startMs: Date.parse(now),
  });
  const time = new TimeKeeper(world, { patienceMs: PATIENCE_MS });
  /** Sends `"PUT /path"`, checks that it succeeded, and returns the response's body. */
  async function ask<Body = Record<string, unknown>>(line: string, body?: unknown): Promise<Body> {
    const [method = "", path] = line.split(" ");
    const response = await time.fetch(
      new Request(`http://localhost${path}`, {
        method,
        ...(body !== undefined &&
          { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
      }),
    );
    const text = await response.text();
    assert.ok(response.ok, `${line}: ${text}`);
    return JSON.parse(text);
  }
  return { ask, failing, runs, world, pass: (span: string | Date) => time.pass(span) };
}

/**
 * A test node with a few handlers, for tests of workflows on virtual time.
 * @module
 */
import type { HandlerContext, JobDefinition } from "../../mod.ts";
import { createTestNode, type TestNodeOptions } from "../../testing.ts";

export type Run = (ctx: HandlerContext, payload: never) => unknown;

/** A node with these handlers, and a job of the one called `main`, a second after its submission. */
export async function start(runs: Record<string, Run>, options: TestNodeOptions = {}) {
  const handlers = Object.entries(runs).map(([name, run]): JobDefinition<never> => ({ name, run }));
  const node = createTestNode({ handlers, ...options });
  const job = await node.client.submit("main", null);
  const timeline = async () =>
    (await job.timeline()).entries.map(({ kind, name, state }) => `${kind} ${name} ${state}`);
  const log = async () => (await job.logs()).lines.map(({ text }) => text.slice(25)).join("\n");
  await node.pass("1s");
  return { node, job, timeline, log };
}

export function fatal(message: string): Error {
  return Object.assign(new Error(message), { name: "Declined", code: 51, retryable: false });
}

/** A record of effects. `effect(name, n)` is a function for a step that fails the first `n` times. */
export function effects() {
  const done: string[] = [];
  const effect = (name: string, failures = 0) => () => {
    const fails = done.filter((one) => one === `${name} failed`).length < failures;
    done.push(fails ? `${name} failed` : name);
    if (fails) throw new Error(`${name} is down`);
    return name;
  };
  return { done, effect };
}

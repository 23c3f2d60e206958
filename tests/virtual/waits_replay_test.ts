/**
 * Random handlers whose steps, sleeps, signals and children race: every replay must see what the first run saw.
 * @module
 */
import assert from "node:assert/strict";
import type { HandlerContext } from "../../mod.ts";
import { createTestNode } from "../../testing.ts";
import { LONG } from "../support/test_length.ts";

const SEEDS = LONG ? 300 : 12;
const BRANCHES = 3;
const ROUNDS = 4;

/** Whole numbers below a bound, the same for the same seed. */
function randomOf(seed: number): (below: number) => number {
  let state = seed * 2_654_435_761 % 2 ** 31;
  return (below) => Math.floor((state = (state * 48_271 + 1) % (2 ** 31 - 1)) / 256) % below;
}

/** Branches that run side by side, each a series of races. It notes all that it receives, in order. */
async function race(ctx: HandlerContext, { seed, seen, pass }: {
  readonly seed: number;
  readonly seen: string[];
  /** Steps take the node's time, so a seed decides who wins. */
  readonly pass: (ms: number) => Promise<void>;
}): Promise<void> {
  const branch = async (name: number) => {
    const random = randomOf(seed * BRANCHES + name);
    const runner = (label: string): Promise<unknown> => {
      const [kind, delay] = [random(6), random(4)];
      const work = async () => {
        if (delay > 0) await pass(delay * 15);
        return kind === 0 ? Promise.reject(new Error(label)) : label;
      };
      if (kind < 3) return ctx.step(label, work).catch(({ message }) => `${message} failed`);
      if (kind === 3) return ctx.sleep(delay * 20).then(() => label);
      if (kind === 4) return ctx.call("echo", label, { delay: delay * 10 });
      const options = {
        timeout: delay * 30,
        ...(random(2) && { key: label, keylessSignals: true }),
      };
      return ctx.waitFor("go", options).then((body) => `${label} signal ${body}`);
    };
    for (let round = 0; round < ROUNDS; round++) {
      const runners = Array.from(
        { length: 1 + random(3) },
        (_, at) => runner(`${name}.${round}.${at}`),
      );
      seen.push(String(await (random(3) === 0 ? Promise.all(runners) : Promise.race(runners))));
    }
  };
  await Promise.all(Array.from({ length: BRANCHES }, (_, name) => branch(name)));
  await ctx.sleep("1h");
}

Deno.test("every replay of a random handler sees the same results in the same order, and each signal once", async () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    const runs: string[][] = [];
    const run = (ctx: HandlerContext): Promise<void> =>
      race(ctx, { seed, seen: runs[runs.push([]) - 1]!, pass: (ms) => node.pass(ms) });
    const node = createTestNode({ handlers: [{ name: "race", run }], patienceMs: 0 });
    const job = await node.client.submit("race", null);
    const random = randomOf(seed);
    for (let body = 0; body < 5; body++) {
      await job.signal("go", body);
      await node.pass(random(40));
    }
    await job.result();

    const last = runs.at(-1)!;
    assert.equal(last.length, BRANCHES * ROUNDS);
    for (const seen of runs) assert.deepEqual(seen, last.slice(0, seen.length), `seed ${seed}`);
    const received = Array.from(last.join().matchAll(/signal (\d)/g), ([, body]) => Number(body));
    const unread = (await job.timeline()).signals.map(({ body }) => body);
    assert.deepEqual([...received.sort(), ...unread], [0, 1, 2, 3, 4], `seed ${seed}`);
  }
});

/**
 * Workflows: steps, sleeps and children, in short and in long workflows.
 *
 * @module
 */
import assert from "node:assert/strict";
import { STEP_BYTES } from "../program/handlers.ts";
import { type App, calls, range, runJob, untilCount } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const AT_ONCE = 5;
const SLEEPS = 20;

/** Its workflows run `AT_ONCE` at a time at both sizes, so that they share as many commits. */
export const lengths = (name: string, handler: string, usual: number): Row => ({
  name,
  sizes: tenfold(usual),
  orrery: (app, n) => async () =>
    n * await calls(AT_ONCE * (n === usual ? 4 : 1), AT_ONCE, () => runJob(app, handler, n, n)),
});

/** Only the sleeps are timed, which follow the steps. */
export const RESUMPTION: Row = {
  name: "resumption after N steps of 4 KB",
  sizes: [2, 400],
  async orrery(app: App, steps) {
    const payload = { steps, sleeps: SLEEPS };
    const jobs = await Promise.all(range(AT_ONCE, () => app.client.submit("history", payload)));
    for (const job of jobs) {
      await untilCount(1, async () => {
        const { state, waitingFor = [] } = await job.get();
        return state === "scheduled" ? waitingFor.length : 0;
      });
    }
    return async () => {
      await Promise.all(jobs.map(async (job) => {
        await job.signal("go");
        assert.deepEqual(await job.result(), [steps * STEP_BYTES, SLEEPS]);
      }));
      return AT_ONCE * (SLEEPS + 1);
    };
  },
};

export const workflows: Group = {
  rows: [
    lengths("step, N in turn", "steps", 40),
    lengths("step, N at once", "parallel-steps", 40),
    lengths("step and sleep, N in turn", "sleeps", 10),
    lengths("child, N in turn", "children", 10),
    lengths("child, N at once", "parallel-children", 20),
    {
      name: "item of a fan-out of N",
      sizes: tenfold(400),
      orrery: (app, n) => () => runJob(app, "fan-out", n, n).then(() => n),
    },
    RESUMPTION,
  ],
};

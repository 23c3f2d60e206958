/**
 * Signals: to actors by their keys, and to jobs by their ids.
 *
 * @module
 */
import assert from "node:assert/strict";
import { IN_FLIGHT } from "../../application/program/cases.ts";
import { calls, completing, newName, submitAll } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const FEW = 5;
const TIMED = 40;
const BODY = "x".repeat(110);

/** The options of a submission that sends a signal to the job with this key. */
const to = (key: string) => ({ unique: { key }, signal: { name: "change", body: BODY } } as const);

/** The last signals before the mailbox has N are timed. No worker reads it. */
export const WAITING_SIGNAL: Row = {
  name: "signal, with N waiting",
  sizes: tenfold(95),
  async orrery(app, n) {
    const options = to(newName());
    await submitAll(app, n - TIMED - 1, () => ({ name: "absent", payload: null, ...options }));
    const send = () => app.client.submit("absent", null, options);
    const { id } = await send();
    return () => calls(TIMED, 1, async () => assert.equal((await send()).id, id));
  },
};

export const signals: Group = {
  rows: [{
    name: "signal, N in turn to one actor",
    sizes: tenfold(40),
    async orrery(app, n) {
      const options = to(newName());
      const run = await completing(
        app,
        1,
        () => calls(n, 1, () => app.client.submit("actor", n, options)),
      );
      return async () => n * await run();
    },
  }, {
    name: "signal, a list of N to one actor",
    sizes: tenfold(60),
    async orrery(app, n) {
      const job = { name: "actor", payload: n, ...to(newName()) };
      const run = await completing(app, 1, () => submitAll(app, n, () => job));
      return async () => n * await run();
    },
  }, {
    name: `signal, ${FEW} to each of N actors`,
    sizes: tenfold(50),
    async orrery(app, n) {
      const sendFew = (key: string) =>
        calls(FEW, 1, () => app.client.submit("actor", FEW, to(key)));
      const run = await completing(app, n, () => calls(n, IN_FLIGHT, () => sendFew(newName())));
      return async () => FEW * await run();
    },
  }, {
    name: "signal, N in turn to a job's id",
    sizes: tenfold(30),
    orrery: ({ client }, n) => async () => {
      const job = await client.submit("mailbox", n);
      await calls(n, 1, () => job.signal("change", 1));
      assert.equal(await job.result(), n);
      return n;
    },
  }, WAITING_SIGNAL],
};

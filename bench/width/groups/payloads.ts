/**
 * Payloads: jobs with large values. The unit is a KB.
 *
 * @module
 */
import { randomBytes } from "node:crypto";
import { completing, range, runJob, submitAll } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const TOTAL_KB = 10_000;
const BATCH_KB = 2_000;

const text = (kb: number) => ({ text: randomBytes(750 * kb).toString("base64") });

/** As from a database, with about 50 bytes in a row. */
export function rowsOf(kb: number): object[] {
  return range(
    20 * kb,
    (id) => ({ id, sku: randomBytes(4).toString("hex"), cents: 4_200 + id, ok: true }),
  );
}

const row = (name: string, handler: "work" | "return", valueOf: (kb: number) => object): Row => ({
  name,
  sizes: tenfold(100),
  async orrery(app, kb) {
    const [payload, jobs] = [valueOf(kb), TOTAL_KB / kb];
    await runJob(app, "return", payload, payload);
    const submit = () => submitAll(app, jobs, () => ({ name: handler, payload }), BATCH_KB / kb);
    const run = await completing(app, jobs, submit);
    return async () => kb * await run();
  },
  async bullmq(peer, kb) {
    const run = await peer.jobs(TOTAL_KB / kb, { name: handler, data: valueOf(kb) }, BATCH_KB / kb);
    return async () => kb * await run();
  },
});

export const payloads: Group = {
  rows: [
    row("KB of a text of N KB", "work", text),
    row("KB of N KB of rows", "work", rowsOf),
    row("KB of N KB of rows, also as the result", "return", rowsOf),
  ],
};

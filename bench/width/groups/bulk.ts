/**
 * Bulk: one action on all jobs of a queue.
 *
 * @module
 */
import assert from "node:assert/strict";
import type { JobCommand, JobStateName } from "../../../gateway/client.ts";
import { addAll, type Peer, PEER_LATER, PEER_WORK, type PeerQueue } from "../program/peer.ts";
import { countOf, LATER, newName, rising, submitAll } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

/** Applies `command` to jobs in the state `from`. */
const row = (command: JobCommand, from: JobStateName, bullmq: NonNullable<Row["bullmq"]>): Row => ({
  name: `${command}, for each of N jobs`,
  sizes: tenfold(1_000),
  async orrery(app, n) {
    const queue = newName();
    await submitAll(app, n, () => ({ ...LATER, queue }));
    if (from === "cancelled") await app.client.matching({ queue }).apply("cancel");
    return async () => {
      const { done } = await app.client.matching({ queue, state: from }).apply(command);
      assert.deepEqual([done, await countOf(app, from, queue)], [n, 0]);
      return n;
    };
  },
  bullmq,
});

/** Times `act` on delayed jobs. */
const onDelayed =
  (act: (queue: PeerQueue) => Promise<unknown>) => async ({ unserved }: Peer, n: number) => {
    await addAll(unserved, n, PEER_LATER);
    return async () => {
      await act(unserved);
      assert.equal(await unserved.getJobCountByTypes("delayed"), 0);
      return n;
    };
  };

/** Times `act` on failed jobs, because BullMQ has no cancelled ones. Its queue is paused, so that none runs again. */
const onFailed =
  (act: (queue: PeerQueue) => Promise<unknown>) => async ({ served }: Peer, n: number) => {
    const failed = () => served.getJobCountByTypes("failed");
    await served.drain(true);
    await served.resume();
    await (await rising(failed, n, () => addAll(served, n, { ...PEER_WORK, name: "throw" })))();
    await served.pause();
    return async () => {
      await act(served);
      assert.equal(await failed(), 0);
      return n;
    };
  };

export const CANCELLATION = row("cancel", "scheduled", onDelayed((queue) => queue.drain(true)));
export const RETRY = row("retry", "cancelled", onFailed((queue) => queue.retryJobs()));

export const bulk: Group = {
  rows: [
    CANCELLATION,
    RETRY,
    row("run", "scheduled", onDelayed((queue) => queue.promoteJobs())),
    row("purge", "cancelled", onFailed((queue) => queue.clean(0, 0, "failed"))),
  ],
};

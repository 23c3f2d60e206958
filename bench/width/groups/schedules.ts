/**
 * Schedules: creating, listing and firing them.
 *
 * @module
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { type Peer, PEER_WORK } from "../program/peer.ts";
import { type App, calls, completing, newName, WORK } from "../program/app.ts";
import { type Group, tenfold } from "../program/row.ts";

const AT_ONCE = 20;
const PAGE = 500;
const ZONES = ["Europe/Berlin", "America/New_York", "Asia/Tokyo", "Australia/Sydney"];
/** It is half a year away, so nothing fires. */
const MONTH = 1 + (new Date().getMonth() + 6) % 12;

const cronOf = (at: number) => `${at % 60} 9 1 ${MONTH} *`;

/** The schedules that this process has created. */
let stored = 0;

function create({ client }: App, n: number): Promise<number> {
  stored += n;
  return calls(
    n,
    AT_ONCE,
    (at) =>
      client.schedules.put(newName(), { cron: cronOf(at), timezone: ZONES[at % 4]!, job: WORK }),
  );
}

function createInPeer({ unserved }: Peer, n: number): Promise<number> {
  stored += n;
  return calls(
    n,
    AT_ONCE,
    (at) =>
      unserved.upsertJobScheduler(newName(), { pattern: cronOf(at), tz: ZONES[at % 4] }, PEER_WORK),
  );
}

export const schedules: Group = {
  accumulates: true,
  rows: [{
    name: "schedule, N created",
    sizes: tenfold(150),
    orrery: (app, n) => () => create(app, n),
    bullmq: (peer, n) => () => createInPeer(peer, n),
  }, {
    name: "schedule, at least N listed",
    sizes: tenfold(500),
    async orrery(app, n) {
      await create(app, Math.max(0, n - stored));
      return async () => {
        let [listed, cursor] = [0, undefined as string | undefined];
        do {
          const page = await app.client.schedules.list({ limit: PAGE, cursor });
          listed += page.schedules.length;
          cursor = page.cursor ?? undefined;
        } while (cursor);
        assert.equal(listed, stored);
        return listed;
      };
    },
    async bullmq(peer, n) {
      await createInPeer(peer, Math.max(0, n - stored));
      return async () => {
        let listed = 0;
        for (let from = 0; from < stored; from += PAGE) {
          listed += (await peer.unserved.getJobSchedulers(from, from + PAGE - 1)).length;
        }
        assert.equal(listed, stored);
        return listed;
      };
    },
  }, {
    name: "schedule's job, N fired together",
    sizes: tenfold(200),
    async orrery(app, n) {
      const timed = await completing(app, n, () => Promise.resolve());
      // A tenth of them tells how long this machine needs to create all.
      const trialMs = Date.now();
      await create(app, n / 10);
      const startAt = new Date(Date.now() + 1_000 + 20 * (Date.now() - trialMs));
      stored += n;
      await calls(
        n,
        AT_ONCE,
        () => app.client.schedules.put(newName(), { every: "1d", startAt, job: WORK }),
      );
      const leftMs = startAt.getTime() - Date.now();
      assert.ok(leftMs > 0, "the schedules were due before all of them were created");
      await sleep(leftMs - 20);
      return timed;
    },
  }],
};

import assert from "node:assert/strict";
import { FakeJobService } from "../../gateway/testing/fake_jobs.ts";
import { flushPromises } from "../../gateway/testing/setup.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { plainCopyOf } from "../../services/decorate.ts";
import { BufferedFeed } from "../../services/events/buffered_feed.ts";
import type { JobService } from "../../services/jobs/service.ts";
import { withWaitingIds } from "./waiting_ids.ts";

Deno.test("a bulk action on ids waits until their rows are taken, and one on a filter doesn't", async () => {
  const clock = new VirtualClock();
  const stored = new FakeJobService(clock);
  const rows = new Set(["from-sql"]);
  const reached: (readonly string[] | undefined)[] = [];
  const bulk: JobService["bulk"] = (request) => (reached.push(request.ids), stored.bulk(request));
  const jobs = withWaitingIds({ ...plainCopyOf<JobService>(stored), bulk }, {
    clock,
    inbox: { has: (id) => Promise.resolve(rows.has(id)) },
    feed: new BufferedFeed({ boot: "boot-1" }),
  });
  const cancel = { command: "cancel", filter: {}, limit: 10 } as const;

  const byIds = jobs.bulk({ ...cancel, ids: ["other", "from-sql"] });
  await jobs.bulk(cancel);
  await flushPromises();
  assert.deepEqual(reached, [undefined]);

  rows.clear();
  await clock.advance(5);
  await byIds;
  assert.deepEqual(reached, [undefined, ["other", "from-sql"]]);
});

import assert from "node:assert/strict";
import { readSeries, SeriesTable } from "../../actors/history/series_table.ts";
import { readTraffic } from "./traffic.ts";

const NOW_MS = 3_600_000;

/** Each of the last 15 minutes has one job of `runMs`. */
function trafficWith(runMs: number, edit = (text: string) => text) {
  const table = new SeriesTable();
  Object.assign(table.of("q", "h"), { arrived: 2, departed: 1, completed: 1 }).runTime.observe(
    runMs,
  );
  return readTraffic({
    visit(_range, _span, visitorOf) {
      for (let step = 0; step < 15; step++) readSeries(edit(table.encode()), visitorOf(step));
      return Promise.resolve();
    },
  }, NOW_MS);
}

Deno.test("slow jobs and rate limits get a longer period, but none before the backlog", async () => {
  const minutes = async (runMs: number, terms = {}) =>
    (await trafficWith(runMs))("q", { oldestMs: 0, ratePerMs: 0, ...terms })?.departed;
  assert.equal(await minutes(10), 1);
  assert.equal(await minutes(10, { ratePerMs: 60_000 }), 5);
  assert.equal(await minutes(600_000), 15);
  assert.equal(await minutes(600_000, { oldestMs: NOW_MS - 200_000 }), 3);
});

Deno.test("records of 0.4.0 give no rates", async () => {
  const trafficOf = await trafficWith(
    10,
    (text) => JSON.stringify({ ...JSON.parse(text), traffic: undefined }),
  );
  assert.equal(trafficOf("q", { oldestMs: 0, ratePerMs: 0 }), null);
});

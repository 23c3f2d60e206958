import assert from "node:assert/strict";
import { findChildren, idsFrom, memberOf, PAGE_JOBS, slowSecondsOf, tookMs } from "./job_pages.js";

const fanOut = { idPrefix: "p-", total: 100_000, active: 100, completed: 89_900, failed: 5 };
const GROUP = { fanOut, since: "2027-01-01T00:00:00Z" };

Deno.test("a page has at most 20 ids, and none of children that are still to be created", () => {
  assert.equal(idsFrom(GROUP, 50_000).length, PAGE_JOBS);
  assert.deepEqual(idsFrom(GROUP, 90_003), ["p-90003", "p-90004"]);
  assert.deepEqual(idsFrom(GROUP, 95_000), []);
  assert.deepEqual(idsFrom({ submitted: ["a", "b"], by: "p" }, 1), ["b"]);
});

Deno.test("a job counts as submitted only if it names its parent", () => {
  const told = (read: object) =>
    JSON.stringify(memberOf({ submitted: ["a"], by: "p" }, read as never));
  assert.equal(told({ id: "a", submittedBy: "p" }), '{"id":"a","submittedBy":"p"}');
  assert.match(told({ id: "a", submittedBy: null }), /Another job has this id/);
  assert.match(told({ id: "a", submittedBy: "q" }), /Another job has this id/);
  assert.match(
    told({ status: 404, id: undefined }),
    /An item of a list, a signal .* and a duplicate/,
  );
});

/** Searches in these answers. */
async function search(answers: string[][], isWanted = () => true) {
  const limits: unknown[] = [];
  const { jobs, cursor } = await findChildren(GROUP, {
    filter: { state: "failed" },
    cursor: null,
    isWanted,
    list(query: { cursor?: unknown; limit?: unknown }) {
      limits.push(query.limit);
      const next = Number(query.cursor) + 1;
      const jobs = answers[next - 1]!.map((id) => ({ id }) as never);
      return Promise.resolve({ jobs, cursor: next < answers.length ? String(next) : null });
    },
  });
  return { ids: jobs.map(({ id }: { id: string }) => id), cursor, limits };
}

Deno.test("a search goes past empty answers and grandchildren, and ends with a full page", async () => {
  assert.deepEqual(await search([[], ["p-1", "p-1/~abc", "p-u2"], ["p-7"]]), {
    ids: ["p-1", "p-7"],
    cursor: null,
    limits: [20, 20, 19],
  });
  assert.equal((await search([idsFrom(GROUP, 0), ["p-99"]])).cursor, "1");
  assert.deepEqual((await search([[], ["p-1"]], () => false)).limits, [20]);
});

Deno.test("a search names the children by their numbers, except for a state among very many", async () => {
  async function idCountOf(total: number, filter: object) {
    let asked;
    await findChildren({ ...GROUP, fanOut: { ...fanOut, total } }, {
      filter,
      cursor: null,
      isWanted: () => true,
      list({ idCount }: { idCount?: unknown }) {
        asked = idCount;
        return Promise.resolve({ jobs: [], cursor: null });
      },
    });
    return asked;
  }
  assert.equal(await idCountOf(30, { state: "failed" }), 30);
  assert.equal(await idCountOf(100_000, { tookAtLeast: "5s" }), 100_000);
  assert.equal(await idCountOf(100_000, { state: "failed" }), undefined);
});

Deno.test("a child is slow at first from twice the median on", () => {
  const job = (ms: number | null) =>
    ({
      attempts: [],
      firstStartedAt: new Date(0).toISOString(),
      finishedAt: ms === null ? null : new Date(ms).toISOString(),
    }) as never;
  assert.equal(slowSecondsOf([9_000, 400, null, 720].map(job)), 1.5);
  assert.equal(slowSecondsOf([job(0)]), 0.1);
  assert.equal(slowSecondsOf([job(null)]), 1);
});

Deno.test("a child's time has its backoffs, but not the time until a retry by hand", () => {
  const at = (seconds: number) => new Date(seconds * 1_000).toISOString();
  const attempts = [
    { number: 1, outcome: "error", startedAt: at(0), finishedAt: at(1) },
    { number: 2, outcome: "ok", startedAt: at(60), finishedAt: at(62) },
  ];
  const job = { attempts, retry: { attempts: 3 }, firstStartedAt: at(0), finishedAt: at(62) };
  assert.equal(tookMs({ ...job, maxAttempts: 3 } as never), 62_000);
  assert.equal(tookMs({ ...job, maxAttempts: 4 } as never), 2_000);
  const continued = { ...job, firstRunStartedAt: at(-8) };
  assert.equal(tookMs({ ...continued, maxAttempts: 3 } as never), 70_000);
  assert.equal(tookMs({ ...continued, maxAttempts: 4 } as never), 2_000);
});

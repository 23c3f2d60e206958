/** One tenant's backlog must not delay another's few jobs. */
import assert from "node:assert/strict";
import type { Client } from "../../support/client.ts";
import { eventually } from "../../support/eventually.ts";
import { LONG } from "../../support/test_length.ts";

const BACKLOG = LONG ? 100_000 : 2_000;
const PAGE = 1_000;
const PASSING_FAULTS = [503, 504];
/** The backlog lasts for minutes, so that slow polling does not matter. */
const JOB = { name: "sleep", payload: { ms: 500 }, queue: "shared" };

/** A backlog of one key, then ten jobs of another, before whose last start hardly any of the backlog starts. */
export async function runBehindBacklog(client: Client): Promise<void> {
  for (let at = 0; at < BACKLOG; at += PAGE) {
    // A page whose outcome is unknown is sent again: a longer backlog does no harm.
    await eventually(async () => {
      const { status, body } = await client.bulk(
        Array(PAGE).fill({ ...JOB, concurrencyKey: "busy" }),
      );
      if (PASSING_FAULTS.includes(status)) return undefined;
      assert.equal(status, 202);
      // On a busy machine, single items get such a status too.
      assert.deepEqual(body.errors.filter((one) => !PASSING_FAULTS.includes(one.status)), []);
      return body.rejected === 0 ? true : undefined;
    }, { what: "an accepted page of the backlog" });
  }
  const { body } = await client.bulk(
    Array.from({ length: 10 }, () => ({ ...JOB, concurrencyKey: "rare" })),
  );
  const rare = await client.complete(body.jobs);
  await client.queue("shared", { paused: true });
  const ids = new Set(rare.map(({ id }) => id));
  const fromAt = rare.map(({ createdAt }) => createdAt).sort()[0]!;
  const untilAt = rare.map(({ startedAt }) => startedAt!).sort().at(-1)!;
  const started = await client.list("queue=shared&state=completed");
  const between = started.filter(({ id, startedAt }) =>
    !ids.has(id) && startedAt! > fromAt && startedAt! < untilAt
  );
  assert.ok(between.length < BACKLOG / 10, `${between.length} of ${BACKLOG} were first`);
}

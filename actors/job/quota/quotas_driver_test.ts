import assert from "node:assert/strict";
import { VirtualClock } from "../../../runtime/testing/virtual_clock.ts";
import { SPEC_DEFAULTS } from "../spec.ts";
import { newJob } from "../codec.ts";
import { indexingOf, parseTally } from "../stored/indexing.ts";
import type { RequestedJob } from "./quota_counter.ts";
import { Quotas } from "./quotas_driver.ts";

const MIB = 2 ** 20;
const job = (queue: string, more: Partial<RequestedJob> = {}): RequestedJob => ({
  queue,
  payload: "1",
  ...more,
});

/** Quotas with counts that the test sets. */
function setup({ mib = 1 }: { readonly mib?: number } = {}) {
  const clock = new VirtualClock();
  const store = { tallies: new Map<string, number>(), reads: 0, away: false };
  const quotas = new Quotas({
    clock,
    storage: [{ namespace: "billing", mib }],
    tallies: () => {
      store.reads++;
      return store.away ? Promise.reject(new Error("away")) : Promise.resolve(store.tallies);
    },
  });
  return { clock, store, quotas };
}

Deno.test("metadata and trace context count for a namespace's storage, before and after the store's count", async () => {
  const { quotas } = setup();
  await quotas.count();
  const texts = { metadata: { a: "x".repeat(8_000) }, traceContext: { b: "y".repeat(8_000) } };
  let taken = 0;
  while (quotas.take([{ ...job("billing"), ...texts }]) === null) taken++;
  assert.ok(taken > 55 && taken < 66, `${taken} jobs of 16 kB in 1 MiB`);
  const spec = { ...SPEC_DEFAULTS, name: "a", runAtMs: 0, ...texts };
  assert.equal(parseTally(indexingOf(newJob(spec, 0)).tally)?.bytesEach, 0.75 * 16_384);
});

Deno.test("a namespace's use is the size counted by the store, plus the jobs accepted since", async () => {
  const { store, quotas, clock } = setup();
  // 3 of up to 256 KiB, 1 of them finished; the others belong to other namespaces.
  store.tallies = new Map([
    ["billing/pending/18", 2],
    ["billing.eu/completed/18", 1],
    ["mail/pending/18", 99],
    ["billings/pending/18", 99],
    ["purged", 99],
  ]);
  await quotas.count();
  const large = job("billing.us", { payload: "x".repeat(0.3 * MIB) });
  assert.equal(quotas.take([large]), null);
  const full = quotas.take([large]);
  assert.equal(full?.quota, "storage");
  assert.match(
    full?.detail ?? "",
    /^the namespace billing has a storage quota of 1 MiB and uses about 1/,
  );
  assert.match(full?.detail ?? "", /POST \/jobs\/purge.*retention/);
  assert.equal(quotas.take([job("mail", { payload: large.payload })]), null);
  assert.equal(quotas.take([job("billing")]), null, "a small one has room");
  store.tallies = new Map();
  clock.advance(1_000);
  await quotas.count();
  assert.equal(quotas.take([large, large]), null);
});

Deno.test("a key has no more waiting jobs than allowed, whoever submitted them; a request is accepted as a whole or not (quota.QB2)", async () => {
  const { store, quotas } = setup();
  store.tallies = new Map([["mail/pending", 1], ["mail.eu/retrying/12", 1], ["mail/completed", 9]]);
  await quotas.count();
  const limits = { handlers: null, waitingMax: 4 };
  const own = job("mail", { namespaces: ["mail"], limits });
  const refused = quotas.take([own, own, own]);
  assert.match(
    refused?.detail ?? "",
    /is limited to 4 waiting jobs in its queues, and 2 are waiting, and this request would add 3/,
  );
  assert.equal(quotas.take([own, own]), null);
  assert.equal(quotas.take([own])?.quota, "waiting");
  assert.equal(quotas.take([job("mail", { limits })])?.quota, "waiting", "in all queues");
  assert.equal(quotas.take([job("mail")]), null, "another key");
});

Deno.test("jobs accepted while a count is under way stay counted (quota.QB3)", async () => {
  const { quotas, clock } = setup();
  const own = job("mail", { limits: { handlers: null, waitingMax: 2 } });
  await quotas.count();
  assert.equal(quotas.take([own]), null);
  clock.advance(1_000);
  const counting = quotas.count();
  assert.equal(quotas.take([own]), null);
  assert.equal(quotas.take([own])?.quota, "waiting", "what was let in before still counts");
  await counting;
  assert.equal(quotas.take([own]), null);
  assert.equal(quotas.take([own])?.quota, "waiting");
});

Deno.test("the store is read once a second at most, and again after a failure (quota.QD1)", async () => {
  const { store, quotas, clock } = setup();
  assert.equal(quotas.holds(job("mail")), false);
  assert.equal(quotas.take([job("mail")]), null);
  assert.equal(store.reads, 0);
  await Promise.all([quotas.count(), quotas.count()]);
  assert.equal(store.reads, 1);
  clock.advance(1_000);
  store.away = true;
  await assert.rejects(quotas.count());
  store.away = false;
  await quotas.count();
  assert.equal(store.reads, 3);
});

Deno.test("submissions that wait for no count still get the room that was freed", async () => {
  const { quotas, clock } = setup();
  const large = [job("billing", { payload: "x".repeat(MIB / 4) })];
  for (let at = 0; at < 10; at++) {
    assert.equal(quotas.take(large), null);
    await clock.advance(1_000);
  }
});

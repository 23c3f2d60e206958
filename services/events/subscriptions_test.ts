import assert from "node:assert/strict";
import { CHANGES_KEPT_MAX, Subscriptions } from "./subscriptions.ts";

Deno.test("Interest wants a job as long as somebody wants it (events.N1)", () => {
  const interest = new Subscriptions();
  interest.add("job-1");
  interest.add("job-1");
  interest.remove("job-1");
  assert.deepEqual(interest.changeSince(null).add, ["job-1"]);
  interest.remove("job-1");
  assert.equal(interest.isEmpty, true);
});

Deno.test("Interest wants everything as long as somebody wants it, beside single jobs (events.N1)", () => {
  const interest = new Subscriptions();
  interest.add(undefined);
  interest.add(undefined);
  interest.add("job-1");
  interest.remove(undefined);
  assert.deepEqual([interest.hasAll, interest.isEmpty], [true, false]);
  interest.remove(undefined);
  assert.deepEqual([interest.hasAll, interest.isEmpty], [false, false]);
});

Deno.test("Interest.changeSince() tells a revision what came and what went since (events.N3)", () => {
  const interest = new Subscriptions();
  interest.add("kept");
  const base = interest.add("gone");
  interest.add("new");
  interest.add("brief");
  interest.remove("brief");
  interest.remove("gone");
  const revision = interest.add(undefined);
  assert.deepEqual(interest.changeSince(base), {
    base,
    revision,
    all: true,
    add: ["new"],
    remove: ["brief", "gone"],
  });
  assert.deepEqual(interest.changeSince(revision), {
    base: revision,
    revision,
    all: true,
    add: [],
    remove: [],
  });
});

Deno.test("Interest tells a job again for whoever is the next to want it (events.N2)", () => {
  const interest = new Subscriptions();
  const base = interest.add("job-1");
  assert.ok(interest.add("job-1") > base);
  assert.deepEqual(interest.changeSince(base).add, ["job-1"]);
});

Deno.test("Interest tells everything to whoever remembers too little (events.N3)", () => {
  const interest = new Subscriptions();
  const base = interest.add("first");
  for (let n = 0; n < CHANGES_KEPT_MAX; n++) interest.add(`job-${n % 3}`);
  assert.deepEqual(interest.changeSince(base).add, ["job-0", "job-1", "job-2"]);
  interest.add("job-0");
  const { base: none, add } = interest.changeSince(base - 1);
  assert.deepEqual([none, add], [null, ["first", "job-0", "job-1", "job-2"]]);
});

import assert from "node:assert/strict";
import { CHECKERS } from "../../sim/checkers/all.ts";
import { MUTATIONS } from "../../sim/mutations/all.ts";
import { hunt } from "../../sim/mutations/hunt.ts";
import seeds from "../../sim/mutations/seeds.json" with { type: "json" };
import { PLACE_CHECKERS } from "../../sim/places/checker.ts";
import { REPAIR_CHECKER } from "../../sim/repairs/run.ts";
import { REPEAT_CHECKER } from "../../sim/repeats/run.ts";
import { SIGNAL_CHECKER } from "../../sim/signals/run.ts";
import { STREAM_CHECKER } from "../../sim/streams/run.ts";
import { TENANT_CHECKER } from "../../sim/tenants/run.ts";

/** Every broken build must be caught within so many seeds. */
const SEEDS_MAX = 200;

for (const mutation of MUTATIONS) {
  Deno.test(`hunt() catches ${mutation.name}: ${mutation.breaks}`, async () => {
    // The seed that caught it last; if the simulator has changed since, the hunt goes on from there.
    const seed = (seeds as Record<string, number>)[mutation.name] ?? 1;
    const { caught } = await hunt(mutation, { seed, seedsMax: SEEDS_MAX });
    assert.ok(caught, `it survived ${SEEDS_MAX} seeds`);
    const checkers = [
      ...CHECKERS.map(({ name }) => name),
      STREAM_CHECKER,
      SIGNAL_CHECKER,
      REPEAT_CHECKER,
      REPAIR_CHECKER,
      TENANT_CHECKER,
      ...PLACE_CHECKERS,
    ];
    assert.ok(checkers.includes(caught.failure.checker), caught.failure.checker);
  });
}

Deno.test("MUTATIONS have unique names and texts", () => {
  assert.equal(new Set(MUTATIONS.map(({ name }) => name)).size, MUTATIONS.length);
  assert.equal(new Set(MUTATIONS.map(({ breaks }) => breaks)).size, MUTATIONS.length);
});

Deno.test("hunt() reports a mutation that breaks nothing as survived", async () => {
  const harmless = { name: "harmless", breaks: "nothing" };
  const { caught } = await hunt(harmless, { seed: 1, seedsMax: 2 });
  assert.equal(caught, null);
});

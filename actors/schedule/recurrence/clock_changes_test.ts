/**
 * Random rules of every dialect around every clock change of ten years, against an enumeration minute by minute.
 *
 * `ORRERY_TESTS=long` tries all zones and more rules, `ORRERY_SEED` other ones.
 */
import assert from "node:assert/strict";
import { fc, SEED } from "../../../runtime/testing/fast_check.ts";
import { DST_AUTO, type DstPolicy } from "../spec.ts";
import type { Occurrence } from "./occurrence.ts";
import { type ClockChange, clockChanges, ZONES } from "./testing/clock_changes.ts";
import { listOf, NOW_READ, setup } from "./testing/listing.ts";
import { JUDGED_RULES, type JudgedRule } from "./testing/random_rules.ts";

const LONG = Deno.env.get("ORRERY_TESTS") === "long";
const MINUTE_MS = 60_000;
/** How far around a change rules are checked, ms. */
const AROUND_MS = 3 * 3_600_000;
const RANGE = { fromMs: Date.UTC(2027, 0, 1), toMs: Date.UTC(2037, 0, 1) };
/** The day that Samoa skipped. */
const SAMOA = { fromMs: Date.UTC(2011, 11, 1), toMs: Date.UTC(2012, 0, 1) };
/** The default, and every explicit policy. */
const POLICIES: readonly DstPolicy[] = [
  DST_AUTO,
  ...(["run-after", "skip"] as const).flatMap((gap) =>
    (["first", "last", "both"] as const).map((overlap) => ({ gap, overlap }))
  ),
];

/** The expected occurrences of a rule around a change, by the API's documentation. */
function expected(
  { steady, names }: JudgedRule,
  { atMs: changeMs, beforeMs, afterMs }: ClockChange,
  policy: DstPolicy,
): Occurrence[] {
  const gap = policy.gap !== "auto" ? policy.gap : steady ? "skip" : "run-after";
  const overlap = policy.overlap !== "auto" ? policy.overlap : steady ? "both" : "first";
  const found = new Map<number, Occurrence>();
  const skipped: number[] = [];
  const firstMs = changeMs + Math.min(beforeMs, afterMs) - AROUND_MS;
  const lastMs = changeMs + Math.max(beforeMs, afterMs) + AROUND_MS;
  for (let localMs = firstMs; localMs <= lastMs; localMs += MINUTE_MS) {
    if (!names(new Date(localMs))) continue;
    const instants = [localMs - beforeMs, localMs - afterMs]
      .filter((atMs, which) => which === 0 ? atMs < changeMs : atMs >= changeMs);
    if (instants.length === 0) skipped.push(localMs);
    for (const [which, atMs] of instants.entries()) {
      const twice = instants.length > 1;
      const fires = !twice || overlap === "both" || which === (overlap === "first" ? 0 : 1);
      found.set(atMs, { atMs, localMs, note: twice ? "dst-overlap" : null, fires });
    }
  }
  const [localMs] = skipped;
  if (localMs !== undefined && !found.has(changeMs)) {
    const fires = gap === "run-after";
    found.set(changeMs, { atMs: changeMs, localMs, note: "dst-gap", fires });
  }
  return [...found.values()].filter(({ atMs }) => Math.abs(atMs - changeMs) <= AROUND_MS)
    .sort((one, other) => one.atMs - other.atMs);
}

/** The program's occurrences. */
function actual(
  timezone: string,
  { rule, dst, changeMs }: {
    readonly rule: JudgedRule["rule"];
    readonly dst: DstPolicy;
    readonly changeMs: number;
  },
): Occurrence[] {
  const recurrence = setup({
    ...NOW_READ,
    timezone,
    dst,
    rule,

    endAtMs: changeMs + AROUND_MS,
  });
  return listOf(recurrence, changeMs - AROUND_MS - 1, Infinity);
}

Deno.test("after() gives what an enumeration finds around every clock change, for rules of each dialect", async () => {
  const changes = (LONG ? Intl.supportedValuesOf("timeZone") : ZONES).flatMap((zone) =>
    [SAMOA, RANGE].flatMap((range) => clockChanges(zone, range).map((change) => ({ zone, change })))
  );
  assert.ok(changes.length > 150, `${changes.length} clock changes`);
  const rulesOfEach = LONG ? 5 : 1;
  let fires = 0;
  for (const [dialect, arbitrary] of Object.entries(JUDGED_RULES)) {
    const rules = await fc.sample(arbitrary, { numRuns: changes.length * rulesOfEach });
    for (const [at, judged] of rules.entries()) {
      const { zone, change } = changes[at % changes.length]!;
      // Half of the time the default.
      const dst = POLICIES[at % 2 === 0 ? 0 : Math.floor(at / 2) % POLICIES.length]!;
      const found = actual(zone, { rule: judged.rule, dst, changeMs: change.atMs });
      const where = `${dialect} ${JSON.stringify([judged.rule, dst])} ${zone} ` +
        `${new Date(change.atMs).toISOString()}, seed ${SEED}`;
      assert.deepEqual(found, expected(judged, change, dst), where);
      fires += found.length;
    }
  }
  assert.ok(fires > 2_000, `${fires} occurrences`);
});

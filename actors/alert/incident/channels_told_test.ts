import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import type { AlertRule } from "../rule.ts";
import { concerns } from "../rule.ts";
import { subjectOf } from "../ids.ts";
import { eventOf, HostedIncident, ruleOf } from "../testing/samples.ts";
import { channelsTold } from "./channels_told.ts";

const EVENT = eventOf({ labels: { queue: "mail", name: "pay" }, tags: ["big"] });

/** `rule: its channels`, of each rule that tells somebody of {@link EVENT}. */
function told(...list: readonly Partial<Omit<AlertRule, "threshold">>[]): readonly string[] {
  const rules = list.map((one, at) => ruleOf({ name: `rule-${at}`, ...one }));
  return rules.filter((rule) => concerns(rule, EVENT)).flatMap((rule) => {
    const names = channelsTold(rule, { about: subjectOf(rule, EVENT), rules });
    return names.length === 0 ? [] : [`${rule.name}: ${names}`];
  });
}

Deno.test("two rules with one channel tell it once of the same thing", () => {
  const [ops, both] = [{ channels: ["ops"] }, { channels: ["ops", "pager"] }];
  assert.deepEqual(told(ops, both), ["rule-0: ops", "rule-1: pager"]);
  assert.deepEqual(told(both, ops), ["rule-0: ops,pager"]);
  const mail = { match: { queue: ["ma*"] } };
  assert.deepEqual(told({ ...ops, ...mail }, both), ["rule-0: ops", "rule-1: pager"]);
  assert.deepEqual(told({ match: { queue: ["web"] } }, both), ["rule-1: ops,pager"]);
  // Other jobs of the same group lack the tag: the wider rule tells of all.
  assert.deepEqual(told({ ...ops, match: { tag: ["big"] } }, both), ["rule-1: ops,pager"]);
  assert.deepEqual(told({ on: ["job.failed", "node.lost"] }, ops), ["rule-0: ops"]);
  // The event has no schedule, which is none that fits `*`.
  const groupBy = ["schedule"] as const;
  assert.deepEqual(told({ ...ops, groupBy, match: { schedule: ["*"] } }, { ...ops, groupBy }), [
    "rule-1: ops",
  ]);
});

Deno.test("the rule that tells more, and sooner, tells; those that count or group otherwise both do", () => {
  const silence = [{ kind: "once", fromMs: 0, toMs: 1 }] as const;
  for (const less of [{ silence }, { gatherMs: 60_000 }, { throttleMs: 86_400_000 }]) {
    assert.deepEqual(told(less, {}), ["rule-1: ops"]);
    assert.deepEqual(told({}, less), ["rule-0: ops"]);
  }
  assert.deepEqual(told({ groupBy: [] }, {}), ["rule-0: ops", "rule-1: ops"]);
  assert.deepEqual(told({ gatherMs: 0 }, { throttleMs: 0 }), ["rule-0: ops", "rule-1: ops"]);
  const [one, many] = [ruleOf(), ruleOf({ name: "many", threshold: { count: 5 } })];
  for (const rule of [one, many]) {
    const about = subjectOf(rule, EVENT);
    assert.deepEqual(channelsTold(rule, { about, rules: [one, many] }), ["ops"]);
  }
});

Deno.test("whatever the rules: nobody is left out whom one of them names (alert.IN6)", async () => {
  const rule = fc.record({
    channels: fc.subarray(["ops", "pager"], { minLength: 1 }),
    gatherMs: fc.constantFrom(0, 500),
    throttleMs: fc.constantFrom(0, 500),
    groupBy: fc.constantFrom(null, ["name"] as const),
    match: fc.constantFrom({}, { queue: ["mail"] }, { queue: ["m*"] }, { tag: ["big"] }),
  });
  await fc.assert(fc.property(fc.array(rule, { minLength: 1, maxLength: 5 }), (rules) => {
    const heard = new Set(told(...rules).flatMap((line) => (line.split(": ")[1] ?? "").split(",")));
    assert.deepEqual(heard, new Set(rules.flatMap(({ channels }) => channels)));
  }));
});

Deno.test("a channel that two rules told before they were one hears of both ends", () => {
  const hosted = new HostedIncident(ruleOf({ gatherMs: 0 }));
  hosted.happen({});
  hosted.arrive();
  hosted.rules.unshift(ruleOf({ name: "wider", gatherMs: 0 }));
  hosted.happen({ subject: "job-2" });
  hosted.happen({ status: "resolved" }, { status: "resolved", subject: "job-2" });
  assert.deepEqual(hosted.sent, ["ops firing 1", "ops resolved 2"]);
});

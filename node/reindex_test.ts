/**
 * Schedules and flows as an earlier version has indexed them: not by queue. The first owner of their shards makes them
 * commit again, once; a team's lists are right even before.
 */
import assert from "node:assert/strict";
import { plainFlowBehaviour } from "../actors/flow/testing/wiring.ts";
import { decodeFlow, draftOfFlow, encodeFlow } from "../actors/flow/codec.ts";
import { jobPlan, planOf } from "../actors/flow/testing/samples.ts";
import { scheduleBehaviour } from "../actors/schedule/behaviour.ts";
import { decodeSchedule, draftOfSchedule, encodeSchedule } from "../actors/schedule/codec.ts";
import { Recurrences } from "../actors/schedule/recurrence/recurrences.ts";
import { specOf } from "../actors/schedule/testing/samples.ts";
import { Timetable } from "../actors/schedule/timetable.ts";
import { NamespacedFlows } from "../services/access/namespaced/flows.ts";
import { NamespacedSchedules } from "../services/access/namespaced/schedules.ts";
import { createFlowService } from "../services/flows/flow_service.ts";
import { createScheduleService } from "../services/schedules/schedule_service.ts";
import { IdMaker, shardOf } from "../runtime/ids.ts";
import { ADOPTED_PAGE_MAX } from "../runtime/limits.ts";
import type { Draft, Snapshot } from "../runtime/snapshot.ts";
import { NodeSystem } from "../runtime/system/node_system.ts";
import { settle, VirtualClock } from "../runtime/testing/virtual_clock.ts";
import { claimantOf, ControlledStore } from "../runtime/testing/controlled_store.ts";
import { forAllKinds } from "../runtime/testing/due_model.ts";
import { PLAIN_SYSTEM } from "../runtime/testing/wiring.ts";
import { PLAIN_FLOWS, PLAIN_SCHEDULES } from "../services/testing/wiring.ts";
import { NO_QUOTAS } from "../actors/job/testing/wiring.ts";

const SHARDS = 4;
/** More than one page of a search. */
const OTHERS = ADOPTED_PAGE_MAX + 20;
/** Enough turns for everything that does not wait for the clock. */
const TURNS = 200;

type Unplaced = Omit<Draft, "shard">;

/** As the earlier version counted it, and without the queue among its labels. */
function asOnce(draft: Unplaced, state: string): Draft {
  const labels = draft.index.labels.filter((label) => !label.startsWith("queue="));
  return {
    ...draft,
    index: { ...draft.index, labels, tally: state },
    shard: shardOf(draft.id, SHARDS),
  };
}

function placed(draft: Unplaced): Snapshot {
  return { ...draft, shard: shardOf(draft.id, SHARDS), version: 1 };
}

function pausedSchedule(id: string, queue: string, nowMs: number): Draft {
  const { job } = specOf();
  const draft = draftOfSchedule(specOf({ job: { ...job, queue } }), { id, nowMs });
  const paused = { ...decodeSchedule(placed(draft)), state: "paused", wakeAtMs: null } as const;
  return asOnce({ ...draft, ...encodeSchedule(paused) }, "paused");
}

function endedFlow(id: string, queue: string, nowMs: number): Draft {
  const plan = planOf({ a: [] });
  const nodes = plan.nodes.map((node) => ({ ...node, ...jobPlan({ queue }) }));
  const draft = draftOfFlow({ ...plan, nodes }, { id, nowMs });
  const ended = { state: "completed", nodes: "c", wakeAtMs: null, endedAtMs: nowMs } as const;
  return asOnce(
    { ...draft, ...encodeFlow({ ...decodeFlow(placed(draft)), ...ended }) },
    "completed",
  );
}

function nodeOn(wire: ControlledStore, clock: VirtualClock) {
  const system = new NodeSystem({
    ...PLAIN_SYSTEM,
    clock,
    store: wire.store,
    claimant: claimantOf("a1"),
    shards: SHARDS,
    chance: () => 0.5,
    log: () => {},
    admission: forAllKinds({ reserve: () => "no-slot", wakeEnded: () => {} }),
  });
  const recurrences = new Recurrences(() => false);
  system.register(
    scheduleBehaviour(
      (spec, { id, anchorMs }) =>
        new Timetable(recurrences.of(spec, anchorMs), { id, jitterMs: 0 }),
      { report: () => [], quotas: NO_QUOTAS },
    ),
    () => {},
  );
  system.register(plainFlowBehaviour, () => {});
  const ids = new IdMaker((count) => new Uint8Array(count));
  const deps = {
    ...PLAIN_FLOWS,
    ...PLAIN_SCHEDULES,
    system,
    clock,
    ids,
    recurrences,
    calendars: { has: () => false, lastDateOf: () => undefined },
  };
  const schedules = new NamespacedSchedules(createScheduleService(deps), ["red"]);
  const flows = new NamespacedFlows(createFlowService(deps), ["red"]);
  const seen = async () => {
    const lists = await Promise.all([schedules.list({ limit: 9 }), flows.list({ limit: 9 })]);
    return lists.map(({ records }) => records.map(({ id }: { readonly id: string }) => id));
  };
  return { system, seen };
}

Deno.test("schedules and flows that an earlier version has indexed are found by queue once a node owns them", async () => {
  const clock = new VirtualClock();
  const wire = new ControlledStore(clock, { shards: SHARDS });
  const nowMs = clock.wallMs();
  const own = [pausedSchedule("one", "red", nowMs), endedFlow("one", "red.eu", nowMs)];
  const others = Array.from({ length: OTHERS }, (_, at) => [
    pausedSchedule(`other-${at}`, "blue", nowMs),
    endedFlow(`other-${at}`, "blue", nowMs),
  ]).flat();
  const all = [...own, ...others];
  await wire.truth.apply(all.map((draft) => ({ kind: "insert", draft })));
  const talliesOf = async () => {
    const kinds = await Promise.all(["schedule", "flow"].map((kind) => wire.truth.tallies(kind)));
    return kinds.map((tallies) => Object.fromEntries(tallies));
  };
  assert.deepEqual(await talliesOf(), [{ paused: OTHERS + 1 }, { completed: OTHERS + 1 }]);

  const first = nodeOn(wire, clock);
  assert.deepEqual(await first.seen(), [["one"], ["one"]], "before anything is written anew");
  first.system.start();
  for (let turns = 0; turns < TURNS; turns++) await settle();
  assert.deepEqual(await talliesOf(), [
    { "red/paused": 1, "blue/paused": OTHERS },
    { "red.eu/completed": 1, "blue/completed": OTHERS },
  ]);
  const written = await wire.truth.load(all.map(({ id }) => id));
  written.forEach((snapshot, at) => {
    const { id, head, body } = all[at] as Draft;
    assert.deepEqual([snapshot?.head, snapshot?.body, snapshot?.version], [head, body, 2], id);
  });
  const finds = () => wire.calls.filter((op) => op === "find").length;
  const before = finds();
  assert.deepEqual(await first.seen(), [["one"], ["one"]]);
  assert.equal(finds() - before, 2, "a page of each is one search");
  await first.system.close();

  const applied = wire.calls.filter((op) => op === "apply").length;
  const next = nodeOn(wire, clock);
  next.system.start();
  for (let turns = 0; turns < TURNS; turns++) await settle();
  assert.equal(wire.calls.filter((op) => op === "apply").length, applied, "there is nothing to do");
  await next.system.close();
});

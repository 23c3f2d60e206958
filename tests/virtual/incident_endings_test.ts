/** Every kind of incident ends, also when its subject or its rule goes away (alert.IN7). */
import assert from "node:assert/strict";
import { ALERT_KINDS, type AlertEvent, type AlertKind } from "../../actors/alert/event.ts";
import { incidentId, subjectOf } from "../../actors/alert/ids.ts";
import { draftOfIncident, INCIDENT_KIND } from "../../actors/alert/incident/codec.ts";
import { RECHECKS } from "../../actors/alert/incident/recheck_driver.ts";
import { OPEN_KEPT_MAX } from "../../actors/alert/incident/state.ts";
import { eventOf, ruleOf } from "../../actors/alert/testing/samples.ts";
import { draftOfWebhook, newWebhook } from "../../actors/webhook/codec.ts";
import type { WebhookState } from "../../actors/webhook/state.ts";
import { webhookSpec } from "../../actors/webhook/testing/samples.ts";
import { virtualNode } from "../support/virtual_node.ts";

type Node = ReturnType<typeof virtualNode>;
type Act = (node: Node) => Promise<unknown>;
/** How an incident is raised, what ends it, and how long that may take. */
type Case = readonly [raise: Act, end: Act, within: string];

const NOW = "2027-01-10T12:00:00Z";
const nothing: Act = () => Promise.resolve();
const send = (line: string, body?: object): Act => ({ ask }) => ask(line, body);
const mend: Act = ({ failing }) => Promise.resolve(failing.clear());
const inTurn = (...acts: readonly Act[]): Act => async (node) => {
  for (const act of acts) await act(node);
};
const wait = (span: string): Act => ({ pass }) => pass(span);

function rule(kind: AlertKind, fields = {}): Act {
  const silence = [{ from: "2027-01-01T00:00:00Z", to: "2028-01-01T00:00:00Z" }];
  return send("PUT /alerts/rules/r", {
    on: [kind],
    channels: ["ops"],
    group: "1m",
    silence,
    ...fields,
  });
}

function schedule(fields = {}): Act {
  return send("PUT /schedule/s", { cron: "10 * * * *", job: { name: "work" }, ...fields });
}

/** For what monitors notice, which a node on a virtual clock doesn't run; their tests show the resolving events. */
function noticed(event: Partial<AlertEvent> & Pick<AlertEvent, "kind">): Act {
  return async ({ world: { system, clock }, pass }) => {
    const events = [eventOf({ labels: {}, atMs: clock.wallMs(), ...event })];
    const subject = subjectOf(ruleOf({ name: "r" }), events[0]!);
    const told = system.create(draftOfIncident(subject, clock.wallMs())).then(() =>
      system.ref(INCIDENT_KIND, incidentId(subject)).ask({ kind: "events", events })
    );
    await Promise.all([told, pass("1s")]);
  };
}

const failedJob = send("POST /job", { id: "j", name: "work", sla: { succeedWithin: "1s" } });
const heldJob = inTurn(
  send("PUT /queue/q", { paused: true }),
  send("POST /job", { id: "j", name: "other", queue: "q", sla: { startWithin: "1s" } }),
);
const lateJob = send("POST /job", { id: "j", name: "unknown", sla: { cancelAfter: "1s" } });
const outage: Act = ({ world: { clock, system } }) => {
  clock.skipTo(clock.wallMs() + 20 * 60_000);
  return Promise.resolve(system.capacityFreed());
};
const lateRun = inTurn(schedule({ succeedBy: "12:15" }), wait("16m"));
const failingRun = inTurn(schedule({ alertAfterFailures: 1 }), wait("11m"));
const pausingRun = inTurn(schedule({ pauseAfterFailures: 1 }), wait("11m"));
const blockedRun = inTurn(schedule({ job: { name: "unknown", queue: "q" } }), wait("131m"));
const trigger = inTurn(mend, send("POST /schedule/s/trigger"));
const deleteSchedule = send("DELETE /schedule/s");
const purge = send("POST /job/j/purge");
const lostNode = noticed({
  kind: "node.lost",
  subject: "gone",
  labels: { node: "gone" },
  lasts: true,
});

const CASES: Readonly<Record<AlertKind, Readonly<Record<string, Case>>>> = {
  "job.failed": {
    "a retry succeeds": [failedJob, inTurn(mend, send("POST /job/j/retry")), "1s"],
    "the job is purged": [failedJob, purge, "1s"],
    "nothing more happens": [failedJob, nothing, "61m"],
  },
  "sla.start": {
    "the job starts": [heldJob, send("PUT /queue/q", { paused: false }), "1s"],
    "the job is cancelled": [heldJob, send("DELETE /job/j"), "1s"],
    "the job starts in another queue": [heldJob, send("PATCH /job/j", { queue: "default" }), "70s"],
  },
  "sla.finish": {
    "a retry succeeds": [failedJob, inTurn(mend, send("POST /job/j/retry")), "1s"],
    "the job runs anew": [
      failedJob,
      inTurn(mend, send("POST /job/j/retry", { fromStart: true })),
      "1s",
    ],
    "the job is purged": [failedJob, purge, "1s"],
  },
  "sla.cancel": {
    "the job is purged": [lateJob, purge, "1s"],
    "nothing more happens": [lateJob, nothing, "61m"],
  },
  "schedule.missed": {
    "a run without a deadline succeeds": [inTurn(schedule(), wait("1s"), outage), trigger, "1s"],
    "the schedule is deleted after an outage": [
      inTurn(schedule(), wait("1s"), outage),
      deleteSchedule,
      "1s",
    ],
    "the schedule is deleted": [lateRun, deleteSchedule, "1s"],
    "the schedule is paused": [lateRun, send("POST /schedule/s/pause"), "1s"],
    "a run succeeds after succeedBy was removed": [lateRun, inTurn(schedule(), trigger), "1s"],
    "a run succeeds that the rule doesn't match": [
      inTurn(rule("schedule.missed", { match: { name: "work" } }), lateRun),
      inTurn(schedule({ job: { name: "other" } }), trigger),
      "70s",
    ],
    "the deadline passed after the deletion": [
      inTurn(schedule({ succeedBy: "12:15" }), wait("11m"), deleteSchedule, wait("4m")),
      nothing,
      "70s",
    ],
    "the last run of an ended schedule is gone": [
      inTurn(schedule({ succeedBy: "12:15", count: 1 }), wait("16m")),
      send("POST /job/s@2027-01-10T12:10:00Z/purge"),
      "5m",
    ],
    "the rule is deleted": [lateRun, send("DELETE /alerts/rules/r"), "1s"],
    "the rule gets other events": [lateRun, rule("job.failed"), "1s"],
    "the rule matches other schedules": [
      lateRun,
      rule("schedule.missed", { match: { schedule: "x" } }),
      "1s",
    ],
    "the rule groups differently": [lateRun, rule("schedule.missed", { groupBy: ["queue"] }), "1s"],
  },
  "schedule.failing": {
    "a run succeeds": [failingRun, trigger, "1s"],
    "the setting is removed": [failingRun, schedule(), "1s"],
    "the schedule is deleted": [failingRun, deleteSchedule, "1s"],
  },
  "schedule.paused": {
    "the schedule is resumed": [pausingRun, send("POST /schedule/s/resume"), "1s"],
    "the schedule is deleted": [pausingRun, deleteSchedule, "1s"],
    "the schedule is resumed with another handler": [
      inTurn(rule("schedule.paused", { groupBy: ["name"] }), pausingRun),
      inTurn(schedule({ job: { name: "other" } }), send("POST /schedule/s/resume")),
      "70s",
    ],
  },
  "schedule.blocked": {
    "the schedule is paused": [blockedRun, send("POST /schedule/s/pause"), "1s"],
    "the schedule is deleted": [blockedRun, deleteSchedule, "1s"],
    "runs may overlap, in a queue that the rule doesn't match": [
      inTurn(rule("schedule.blocked", { match: { queue: "q" } }), blockedRun),
      schedule({ overlap: "allow" }),
      "70s",
    ],
  },
  "schedule.undeclared": {
    "the schedule is gone": [
      noticed({ kind: "schedule.undeclared", subject: "s", lasts: true }),
      nothing,
      "70s",
    ],
  },
  "queue.backlog": { "the queue is gone": [noticed({ kind: "queue.backlog" }), nothing, "61m"] },
  "failure-rate": {
    "no more jobs end": [
      async (node) => {
        const { system, clock } = node.world;
        const subject = { rule: "r", kind: "failure-rate", labels: { queue: "q" } } as const;
        const told = system.create(draftOfIncident(subject, clock.wallMs())).then(() =>
          system.ref(INCIDENT_KIND, incidentId(subject)).ask({ kind: "ends", ok: 0, failed: 10 })
        );
        await Promise.all([told, node.pass("1s")]);
      },
      nothing,
      "6m",
    ],
  },
  "node.lost": { "the node stays away for a day": [inTurn(lostNode, wait("23h")), nothing, "75m"] },
  "shard.quarantined": {
    "it doesn't recur": [noticed({ kind: "shard.quarantined" }), nothing, "61m"],
  },
  "webhook.paused": {
    "the webhook is gone": [
      noticed({ kind: "webhook.paused", subject: "hook", lasts: true }),
      nothing,
      "70s",
    ],
  },
  "connection.down": { "the node is gone": [noticed({ kind: "connection.down" }), nothing, "61m"] },
  "source.backlog": { "the source is gone": [noticed({ kind: "source.backlog" }), nothing, "61m"] },
  "store.down": {
    "the node stopped before its end": [noticed({ kind: "store.down" }), nothing, "61m"],
  },
};

function failingNode() {
  const channels = { ops: { type: "slack", urlEnv: "ORRERY_NOT_SET" } };
  const node = virtualNode(NOW, { alerts: { channels } });
  node.failing.add("work");
  const statuses = async () =>
    (await node.ask<{ alerts: { status: string }[] }>("GET /alerts")).alerts
      .map(({ status }) => status);
  return { node, statuses };
}

Deno.test("a lasting incident stays open while its cause remains", async () => {
  const refused = { jobId: "j", sequences: [1], tries: 1, sinceMs: 0, dueAtMs: 0 };
  const webhook = (trouble: Partial<WebhookState>): Act => async (node) => {
    const spec = webhookSpec({ name: "hook" });
    const draft = draftOfWebhook({ ...newWebhook(spec, 0), ...trouble });
    await Promise.all([node.world.system.create(draft), node.pass("1s")]);
    await noticed({ kind: "webhook.paused", subject: "hook", lasts: true })(node);
  };
  const causes = [
    ["sla.start", heldJob],
    ["schedule.missed", lateRun],
    ["schedule.failing", failingRun],
    ["schedule.paused", pausingRun],
    ["schedule.blocked", blockedRun],
    ["webhook.paused", webhook({ paused: "failing" })],
    ["webhook.paused", webhook({ aside: [{ ...refused, isOverdue: true }] })],
  ] as const;
  for (const [kind, raise] of causes) {
    const { node, statuses } = failingNode();
    await inTurn(rule(kind), raise, wait("2h"))(node);
    assert.deepEqual(await statuses(), ["firing"], kind);
  }
});

for (const kind of ALERT_KINDS) {
  Deno.test(`an incident of ${kind} ends in each of its ways (alert.IN7)`, async () => {
    const cases = Object.entries(CASES[kind] ?? {});
    assert.ok(cases.length > 0, `${kind} needs a way to end, and a case here`);
    assert.notEqual(RECHECKS[kind], undefined);
    for (const [title, [raise, end, within]] of cases) {
      const { node, statuses } = failingNode();
      await inTurn(rule(kind), raise, wait("3s"))(node);
      assert.deepEqual(await statuses(), ["firing"], `before ${title}`);
      await inTurn(end, wait(within))(node);
      assert.deepEqual(await statuses(), ["resolved"], title);
    }
  });
}

/** More jobs than an incident knows by name. */
function many(job: Record<string, unknown>): Act {
  return send("POST /jobs", Array.from({ length: OPEN_KEPT_MAX + 20 }, () => job));
}

Deno.test("an incident of very many late jobs lasts until they start", async () => {
  const { node, statuses } = failingNode();
  const late = many({ name: "other", queue: "q", sla: { startWithin: "1s" } });
  await inTurn(rule("sla.start"), send("PUT /queue/q", { paused: true }), late, wait("2h"))(node);
  assert.deepEqual(await statuses(), ["firing"]);
  await inTurn(send("PUT /queue/q", { paused: false }), wait("5s"))(node);
  assert.deepEqual(await statuses(), ["resolved"]);
});

for (const kind of ["job.failed", "sla.finish"] as const) {
  Deno.test(`an incident of ${kind} with very many jobs ends when the last recovers`, async () => {
    const { node, statuses } = failingNode();
    const failed = many({ name: "work", tags: ["many"], sla: { succeedWithin: "1s" } });
    await inTurn(rule(kind), failedJob, wait("2s"), failed, wait("3s"), mend)(node);
    await inTurn(send("POST /jobs/retry", { tag: "many" }), wait("3s"))(node);
    assert.deepEqual(await statuses(), ["firing"]);
    await inTurn(send("POST /job/j/retry"), wait("3s"))(node);
    assert.deepEqual(await statuses(), ["resolved"]);
  });
}

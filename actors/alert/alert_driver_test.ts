import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { VirtualClock } from "../../runtime/testing/virtual_clock.ts";
import { WorkAdmission } from "../../runtime/wakeups/admission_by_kind.ts";
import type { OutboxMessage } from "../outbox/outbox.ts";
import { OutboxDriver, type OutboxSystem } from "../outbox/outbox_driver.ts";
import { AlertDriver, PENDING_LOCAL_EVENTS_MAX } from "./alert_driver.ts";
import type { AlertEvent } from "./event.ts";
import type { IncidentMessage } from "./incident/messages.ts";
import { eventOf, ruleOf } from "./testing/samples.ts";

const report = actorId("job-1@report-2");
type End = "handled" | "missing" | "busy";

function setup({ rules = [ruleOf()], ends = () => "handled" as End } = {}) {
  const clock = new VirtualClock();
  const heard: string[] = [];
  const batches: (readonly AlertEvent[])[] = [];
  const existing = new Set<string>();
  const system: OutboxSystem = {
    router: {
      send: ({ id }, { lane, message: sent }, onOutcome) => {
        if (lane === "system") {
          heard.push(`${id} ${(sent as OutboxMessage).kind}`);
          return onOutcome({ kind: "handled" });
        }
        const message = sent as IncidentMessage;
        const what = message.kind === "events" ? String(message.events.length) : "";
        heard.push(`${message.kind} ${what}`.trim());
        if (message.kind === "events") batches.push(message.events);
        onOutcome({ kind: existing.has(id) ? ends() : "missing" });
      },
    },
    create: (draft) => {
      heard.push(`create ${draft.kind}`);
      existing.add(draft.id);
      return Promise.resolve();
    },
    read: () => assert.fail("reports have no order"),
  };
  const admission = new WorkAdmission(512, () => heard.push("room"));
  let reports: Pick<OutboxDriver<unknown, unknown>, "perform">;
  const driver = new AlertDriver({
    clock,
    rules: () => rules,
    outbox: (route) => {
      const outbox = new OutboxDriver(route, { clock, admission, system });
      reports = outbox;
      return outbox;
    },
    system,
    log: (_, message) => heard.push(message),
  });
  const tell = (...events: AlertEvent[]) =>
    reports.perform({ kind: "tell", content: events, atMs: 0 }, { id: report });
  return { clock, driver, heard, batches, tell, existing };
}

const settled = () => new Promise<void>((resume) => queueMicrotask(() => queueMicrotask(resume)));

Deno.test("a report is told when its incident has committed its events, which is made if need be (alert.AD1)", async () => {
  const { tell, heard, driver } = setup();
  tell(eventOf());
  await settled();
  assert.deepEqual(heard, [
    "events 1",
    "create incident",
    "events 1",
    `${report} told`,
    "room",
  ]);
  assert.deepEqual([...driver.raised], [["job.failed", 1]]);
});

Deno.test("an event that concerns nobody is told; that something is over makes no incident", () => {
  for (const event of [eventOf({ kind: "sla.start" }), eventOf({ status: "resolved" })]) {
    const { tell, heard } = setup();
    tell(event);
    assert.deepEqual(heard.filter((line) => line !== "events 1"), [`${report} told`, "room"]);
  }
});

Deno.test("every rule that an event concerns has an incident of its own", async () => {
  const rules = [ruleOf(), ruleOf({ name: "all", groupBy: [] }), ruleOf({ on: ["node.lost"] })];
  const { tell, existing } = setup({ rules });
  tell(eventOf());
  await settled();
  assert.equal(existing.size, 2);
});

Deno.test("what this node noticed is tried again, and bounded (alert.AD3)", async () => {
  let end: End = "busy";
  const { driver, clock, heard } = setup({ ends: () => end });
  driver.raise(eventOf());
  await settled();
  const tries = () => heard.filter((line) => line === "events 1").length;
  const before = tries();
  clock.advance(1_000);
  assert.equal(tries(), before + 1);
  for (let n = 0; n < PENDING_LOCAL_EVENTS_MAX; n++) driver.raise(eventOf());
  assert.match(heard.at(-1) ?? "", /dropped/);
  end = "handled";
  clock.advance(2_000);
  heard.length = 0;
  driver.raise(eventOf());
  assert.deepEqual(heard, ["events 1"]);
});

Deno.test("a node that was lost and came back while nothing could be told is there in the end (alert.AD4)", async () => {
  let end: End = "busy";
  const { driver, clock, batches, existing } = setup({ ends: () => end });
  driver.raise(eventOf());
  await settled();
  assert.equal(existing.size, 1);
  clock.advance(500);
  driver.raise(eventOf({ status: "resolved" }));
  driver.raise(eventOf({ subject: "job-2" }));
  end = "handled";
  clock.advance(1_500);
  const told = batches.flat().filter(({ subject }) => subject === "job-1");
  assert.deepEqual(told.map(({ status }) => status).slice(-2), ["firing", "resolved"]);
});

Deno.test("an event for one rule alone reaches no other", async () => {
  const rule = ruleOf({ name: "one" });
  const { driver, existing } = setup({ rules: [ruleOf(), rule] });
  driver.raise(eventOf(), rule);
  await settled();
  assert.equal(existing.size, 1);
});

Deno.test("ended jobs are told to the rates that reckon with their queue", async () => {
  const rules = [ruleOf({ on: ["failure-rate"], match: { queue: ["mail"] } })];
  const { driver, heard } = setup({ rules });
  driver.countEnds({ queue: "default", ok: 1, failed: 1 });
  assert.deepEqual(heard, []);
  driver.countEnds({ queue: "mail", ok: 1, failed: 1 });
  await settled();
  assert.deepEqual(heard, ["ends", "create incident", "ends"]);
});

Deno.test("what a node has noticed is told after an outage of any length", async () => {
  let end: End = "busy";
  const { driver, clock, batches } = setup({ ends: () => end });
  const event = eventOf();
  driver.raise(event);
  await settled();
  clock.advance(3_600_000);
  end = "handled";
  batches.length = 0;
  clock.advance(10_000);
  assert.deepEqual(batches, [[event]]);
});

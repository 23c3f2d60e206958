import assert from "node:assert/strict";
import { flowActorId } from "../flow/ids.ts";
import { covers } from "../queue/namespaces.ts";
import { scheduleActorId } from "../schedule/ids.ts";
import type { JobMessage, OnBehalfOf } from "./messages.ts";
import { isMissing, isOwn } from "./ownership.ts";
import { contextOf, jobIn, NOW_MS, specOf } from "./testing/samples.ts";
import { plainJobBehaviour } from "./testing/wiring.ts";

const COMMANDS: readonly JobMessage[] = [
  { kind: "cancel" },
  { kind: "revoke" },
  { kind: "retry" },
  { kind: "retry", fromStart: true },
  { kind: "run-now" },
  { kind: "purge" },
  { kind: "update", changes: { priority: 9 } },
  { kind: "supersede", spec: specOf({ name: "another" }) },
  { kind: "observe", observer: flowActorId("f") },
  { kind: "forget-parent", key: "a" },
  { kind: "key-free" },
];

Deno.test("isOwn() identifies a job by its creator, by the creator's age and by its queue", () => {
  const made = (patch: Parameters<typeof specOf>[0]) =>
    jobIn("scheduled", { spec: specOf(patch), createdAtMs: NOW_MS });
  const ofFlow = made({ flowId: "f", queue: "red.eu" });
  const ofSchedule = made({ scheduleId: "f" });
  const [flow, schedule] = [flowActorId("f"), scheduleActorId("f")];
  const cases: [ReturnType<typeof made>, OnBehalfOf, boolean][] = [
    [ofFlow, {}, true],
    [ofFlow, { maker: flow }, true],
    [ofFlow, { maker: schedule }, false],
    [ofFlow, { maker: flowActorId("g") }, false],
    [ofFlow, { maker: flow, makerSinceMs: NOW_MS }, true],
    [ofFlow, { maker: flow, makerSinceMs: NOW_MS + 1 }, false],
    [ofFlow, { maker: flow, namespaces: ["red"] }, true],
    [ofFlow, { maker: flow, namespaces: ["blue"] }, false],
    [ofSchedule, { maker: schedule }, true],
    [ofSchedule, { maker: flow }, false],
    [made({}), { maker: flow }, false],
    [{ ...ofFlow, purged: true }, {}, false],
  ];
  for (const [job, whose, own] of cases) {
    assert.equal(isOwn(job, whose), own, JSON.stringify(whose));
  }
});

Deno.test("a command on behalf of others changes no foreign job, in whatever state, and does not reveal it (ownership.J20)", () => {
  const { receive } = plainJobBehaviour();
  for (const state of ["scheduled", "pending", "running", "failed", "completed"] as const) {
    const job = jobIn(state, { spec: specOf({ queue: "red" }) });
    for (const message of COMMANDS) {
      for (const onBehalfOf of [{ namespaces: ["blue"] }, { maker: flowActorId("f") }]) {
        const step = receive(job, { ...message, onBehalfOf }, contextOf());
        assert.deepEqual(step, { state: job, reply: { kind: "missing" }, effects: [] });
      }
      const own = receive(job, { ...message, onBehalfOf: { namespaces: ["red"] } }, contextOf());
      assert.deepEqual(own, receive(job, message, contextOf()), `${message.kind}, ${state}`);
    }
  }
});

Deno.test("isMissing() does not distinguish a missing job from a foreign one", () => {
  const handled = (kind: "done" | "missing") =>
    ({ kind: "handled", reply: { kind }, snapshot: {} as never }) as const;
  assert.ok(isMissing({ kind: "missing" }) && isMissing(handled("missing")));
  assert.ok(!isMissing({ kind: "busy" }) && !isMissing(handled("done")));
});

Deno.test("covers() gives the queues of the node's own jobs to no namespace", () => {
  assert.ok(!covers(["orrery"], "orrery.alerts") && !covers(["orrery.alerts"], "orrery.alerts"));
  assert.ok(covers(["orrery"], "orrery") && covers(null, "orrery.alerts"));
});

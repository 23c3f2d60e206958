import assert from "node:assert/strict";
import { NO_CODE } from "../catalog/handler_code.ts";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import type { WireOrder } from "../pool/protocol.ts";
import { SandboxGroup } from "./sandbox_group.ts";
import { BLOCKED_MS, type HostedAttempt, SandboxRecord, STALL_MS } from "./sandbox_record.ts";

const PROFILE = { id: "p", permissions: NO_PERMISSIONS, modules: [], code: NO_CODE };
let tickets = 0;

function attempt(exclusive = false): HostedAttempt {
  const order = { ticket: ++tickets, exclusive } as WireOrder;
  return {
    order,
    place: null,
    offeredAtMs: 0,
    beginByMs: Infinity,
    startedAtMs: null,
    progressAtMs: 0,
    stopping: null,
    suspected: null,
  };
}

/** A group of 2 active sandboxes and 1 spare, with `count` sandboxes that are up, that has had several attempts at once. */
function setup(count: number) {
  const group = new SandboxGroup(PROFILE, { size: { active: 2, spare: 1 }, warm: true });
  group.crowded = true;
  for (let id = 1; id <= count; id++) {
    const sandbox = new SandboxRecord(id, { profile: PROFILE, nowMs: 0 });
    sandbox.up = true;
    group.sandboxes.push(sandbox);
  }
  const [first, second, third] = group.sandboxes;
  return {
    group,
    first: first as SandboxRecord,
    second: second as SandboxRecord,
    third: third as SandboxRecord,
  };
}

Deno.test("SandboxGroup.sandboxForShared() spreads over the active sandboxes and leaves the spare empty", () => {
  const { group, first, second } = setup(3);
  assert.equal(group.sandboxForShared(), first);
  first.offer(attempt(), 0);
  assert.equal(group.sandboxForShared(), second);
  second.offer(attempt(), 0);
  second.offer(attempt(), 0);
  assert.equal(group.sandboxForShared(), first);
});

Deno.test("SandboxGroup.sandboxForShared() takes the spare when an active sandbox can't be used", () => {
  const { group, first, second, third } = setup(3);
  first.stalled = true;
  second.offer(attempt(), 0);
  assert.equal(group.sandboxForShared(), third);
  third.retiring = true;
  assert.equal(group.sandboxForShared(), second);
  second.up = false;
  assert.equal(group.sandboxForShared(), null);
});

Deno.test("SandboxGroup.emptySandbox() gives the newest, and none with attempts", () => {
  const { group, third, second } = setup(3);
  assert.equal(group.emptySandbox(), third);
  third.offer(attempt(true), 0);
  assert.equal(group.emptySandbox(), second);
});

Deno.test("SandboxGroup.missing() includes a spare once there are two attempts", () => {
  const group = new SandboxGroup(PROFILE, { size: { active: 2, spare: 1 }, warm: true });
  assert.equal(group.missing(), 2);
  group.take(attempt());
  assert.equal(group.missing(), 2);
  group.take(attempt());
  assert.equal(group.missing(), 3);
});

Deno.test("SandboxGroup.missing() counts neither lapsed nor exclusive sandboxes", () => {
  const { group, first, third } = setup(3);
  assert.equal(group.missing(), 0);
  first.stalled = true;
  assert.equal(group.missing(), 0);
  first.lapsed = true;
  third.offer(attempt(true), 0);
  assert.equal(group.missing(), 2);
  group.exclusiveQueue.push(...Array.from({ length: 50 }, () => attempt(true)));
  assert.equal(group.missing(), 6, "starting is bounded");
});

Deno.test("SandboxGroup.surplus() gives open and empty sandboxes beyond the wanted number", () => {
  const { group } = setup(5);
  assert.deepEqual(group.surplus().map(({ id }) => id), [4, 5]);
  group.sandboxes[4]?.offer(attempt(), 0);
  assert.deepEqual(group.surplus().map(({ id }) => id), [4]);
});

Deno.test("SandboxRecord gives each attempt a slot of its own and takes it back (executor.H1)", () => {
  const { first } = setup(1);
  const one = attempt();
  const two = attempt();
  const places = [first.offer(one, 0), first.offer(two, 0)];
  assert.notEqual(places[0]?.slot, places[1]?.slot);
  first.release(one, 5);
  first.release(one, 6);
  const again = first.offer(attempt(), 7);
  assert.equal(again.slot, places[0]?.slot);
  assert.notEqual(again.sequence, places[0]?.sequence);
});

Deno.test("SandboxRecord.blocker() names the attempt whose first synchronous part runs (executor.H2)", () => {
  const { first } = setup(1);
  const one = attempt();
  const { slot, sequence } = first.offer(one, 0);
  first.offer(attempt(), 0);
  first.table.claim(slot, sequence);
  first.table.enter(slot);
  first.observe(10);
  assert.equal(first.blocker(10), null);
  assert.equal(first.blocker(10 + STALL_MS), one);
  first.table.leave();
  assert.equal(first.blocker(10 + STALL_MS), null);
});

Deno.test("SandboxRecord.blocker() names a single attempt on a silent event loop, and none of several (executor.H2)", () => {
  const { first } = setup(1);
  const one = attempt();
  const claim = (candidate: HostedAttempt, nowMs: number) => {
    const { slot, sequence } = first.offer(candidate, nowMs);
    first.table.claim(slot, sequence);
    first.observe(nowMs);
  };
  claim(one, 1_000);
  assert.equal(first.blocker(1_000), null, "an idle sandbox was not silent");
  assert.equal(first.blocker(1_000 + BLOCKED_MS), one);
  claim(attempt(), 1_000);
  assert.equal(first.blocker(1_000 + BLOCKED_MS), "unknown");
  first.table.beat();
  first.observe(1_000 + BLOCKED_MS);
  assert.equal(first.blocker(1_000 + BLOCKED_MS), null);
});

/**
 * HostWorld: a host's scheduler in virtual time, with sandboxes that the test controls.
 * @module
 */
import assert from "node:assert/strict";
import { NO_CODE } from "../../catalog/handler_code.ts";
import { NO_PERMISSIONS } from "../../catalog/permissions.ts";
import type { AttemptReport, Profile, WireOrder } from "../../pool/protocol.ts";
import type { AttemptOutcome } from "../../../actors/job/attempt/attempt.ts";
import { checkInterval } from "../watchdog.ts";
import type { SchedulerEffect, SchedulerEvent } from "../events.ts";
import { HostScheduler } from "../scheduler.ts";
import type { SandboxRecord } from "../sandbox_record.ts";

/** A profile without permissions and modules. */
export const PROFILE: Profile = {
  id: "p",
  permissions: NO_PERMISSIONS,
  modules: [],
  code: NO_CODE,
};
/** The report of a successful end. */
export const OK: AttemptReport = { kind: "ended", outcome: { kind: "ok", result: "1" } };
/** The default grace period of orders. */
export const GRACE_MS = 800;

/** A host with one active and one spare sandbox that are `up`, or with the first one starting, in virtual time. */
export function hostWorld(
  { sandboxesMax = 8, profiles = [PROFILE], up = true, solo = false } = {},
) {
  const scheduler = new HostScheduler({
    size: { active: 1, spare: 1 },
    sandboxesMax,
    retiringMax: 2,
    warmProfilesMax: 4,
    recycleAfter: 1_000,
    heapMiB: 100,
    solo,
  });
  let nowMs = 0;
  const sandboxes = new Map<number, SandboxRecord>();
  const terminated: number[] = [];
  const told: unknown[] = [];
  const ended = new Map<number, string>();
  const posted: { sandbox: number; kind: string; slot: number; sequence: number }[] = [];
  const end = (ticket: number, outcome: AttemptOutcome) => {
    assert.ok(!ended.has(ticket), `ticket ${ticket} ended twice (executor.G1)`);
    ended.set(ticket, outcome.kind === "error" ? outcome.error.name : outcome.kind);
  };
  const perform = (effect: SchedulerEffect) => {
    if (effect.kind === "spawn") sandboxes.set(effect.sandbox.id, effect.sandbox);
    if (effect.kind === "terminate") terminated.push(effect.sandbox);
    if (effect.kind === "post") posted.push({ sandbox: effect.sandbox, ...effect.command });
    if (effect.kind === "die") told.push("die");
    if (effect.kind !== "tell") return;
    const { event } = effect;
    if (event.kind === "abandoned") end(event.ticket, event.outcome);
    else if (event.kind === "said" && event.report.kind === "ended") {
      end(event.ticket, event.report.outcome);
    } else told.push(event);
  };
  const step = (event: SchedulerEvent) => scheduler.step(event, nowMs).forEach(perform);
  const world = {
    scheduler,
    sandboxes,
    terminated,
    told,
    ended,
    posted,
    step,
    order(ticket: number, order: Partial<WireOrder> = {}) {
      step({ kind: "run", orders: [{ ...ORDER, ticket, ...order }], wallMs: 0 });
    },
    /** The sandbox and slot of the latest offer of `ticket`. */
    place(ticket: number) {
      for (const attempt of scheduler.attempts()) {
        if (attempt.order.ticket === ticket && attempt.place) return attempt.place;
      }
      return assert.fail(`${ticket} has no seat`);
    },
    /** The sandbox of `ticket` claims it; `busy` holds the thread. */
    claim(ticket: number, { busy = false } = {}) {
      const { sandbox, slot, sequence } = world.place(ticket);
      assert.ok(sandbox.table.claim(slot, sequence));
      sandbox.table.enter(slot);
      if (!busy) sandbox.table.leave();
    },
    end(ticket: number, report = OK) {
      const { sandbox, slot, sequence } = world.place(ticket);
      step({ kind: "sandbox-said", sandbox: sandbox.id, events: [[slot, sequence, report]] });
    },
    /** Lets time pass in steps of the watchdog; the event loops of the sandboxes in `turning` turn. */
    pass(ms: number, { turning = [] as SandboxRecord[], rssMiB = 50, stepMs = 10 } = {}) {
      for (let spent = 0; spent < ms; spent += stepMs) {
        nowMs += stepMs;
        for (const sandbox of turning) sandbox.table.beat();
        step({ kind: "tick", rssMiB });
      }
    },
    interval: () => checkInterval(scheduler, nowMs),
    sandbox: (id: number) => sandboxes.get(id) ?? assert.fail(`no seat ${id}`),
  };
  step({ kind: "load", profiles });
  if (up) {
    for (const group of scheduler.groups.values()) group.crowded = true;
    for (const id of sandboxes.keys()) step({ kind: "seat-up", sandbox: id });
  }
  world.pass(10);
  return world;
}

/** An ordinary order. */
export const ORDER: WireOrder = {
  ticket: 0,
  jobId: "j",
  attempt: 1,
  name: "h",
  profile: "p",
  payload: "null",
  timeoutMs: null,
  graceMs: GRACE_MS,
  scheduledForMs: 0,
  fence: 1,
  checkpoint: "null",
  steps: [],
  exclusive: false,
};

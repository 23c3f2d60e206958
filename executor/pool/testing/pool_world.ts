/**
 * PoolWorld: a pool scheduler with hosts that the test controls.
 * @module
 */
import assert from "node:assert/strict";
import { orderOf } from "../../testing/orders.ts";
import { NO_CODE } from "../../catalog/handler_code.ts";
import { NO_PERMISSIONS } from "../../catalog/permissions.ts";
import type { PlacedHandler } from "../../catalog/profiles.ts";
import { PoolScheduler } from "../pool_scheduler.ts";
import type { PoolEffect, PoolEvent } from "../events.ts";
import type { HostExit } from "../host_process.ts";
import type { AttemptReport, HostCommand, Profile, Suspicion } from "../protocol.ts";

/** Without permissions and modules. */
export const PROFILE: Profile = {
  id: "p",
  permissions: NO_PERMISSIONS,
  modules: [],
  code: NO_CODE,
};
export const MEMORY: HostExit = { memory: true, description: "its process ran out of memory" };
export const KILLED: HostExit = { memory: false, description: "its process was ended by SIGKILL" };
/** The report of a successful end. */
export const OK: AttemptReport = { kind: "ended", outcome: { kind: "ok", result: "1" } };

/** A pool scheduler whose generation of `hosts` was started, and its effects. */
export function poolWorld({ hosts = 2, up = true, dedicatedSandboxes = 32 } = {}) {
  const dispatcher = new PoolScheduler({ heapMiB: 64, dedicatedSandboxes });
  const started: { host: number; solo: boolean; delayMs: number }[] = [];
  const stopped: number[] = [];
  const sent: (HostCommand & { host: number })[] = [];
  const ended: string[] = [];
  const answers: unknown[] = [];
  const timers: number[] = [];
  const decided: string[] = [];
  /** Hosts that start the sandboxes they are asked for at once. */
  const quick = new Set<number>();
  const starting: PoolEvent[] = [];
  let warm = 0;
  let vacancies = 0;
  const startSandboxes = (host: number, command: HostCommand) => {
    const counts = command.kind === "want"
      ? [[command.profile, command.count] as const]
      : command.kind === "load"
      ? command.profiles.filter(({ partOf }) => !partOf).map(({ id }) => [id, 1] as const)
      : [];
    for (const [profile, ready] of counts.filter(([, count]) => count > 0)) {
      const batch = [{ kind: "sandboxes", profile, ready, failing: false }] as const;
      starting.push({ kind: "host-said", host, batch });
    }
  };
  const perform = (effect: PoolEffect) => {
    if (effect.kind === "start") {
      started.push({ host: effect.host, solo: effect.solo, delayMs: effect.delayMs });
    }
    if (effect.kind === "timer") timers.push(effect.ticket);
    if (effect.kind === "decided") decided.push(effect.jobId);
    if (effect.kind === "vacancy") vacancies++;
    if (effect.kind === "send" && quick.has(effect.host)) {
      startSandboxes(effect.host, effect.command);
    }
    if (effect.kind === "stop") stopped.push(effect.host);
    if (effect.kind === "send") sent.push({ host: effect.host, ...effect.command });
    if (effect.kind === "warm") warm++;
    if (effect.kind !== "report") return;
    if (effect.report.kind !== "ended") return void answers.push(effect);
    const { outcome } = effect.report;
    ended.push(
      `${effect.key.token}:${outcome.kind === "error" ? outcome.error.name : outcome.kind}`,
    );
  };
  const step = (event: PoolEvent): readonly PoolEffect[] => {
    const effects = dispatcher.step(event);
    effects.forEach(perform);
    for (const report of starting.splice(0)) step(report);
    return effects;
  };
  const world = {
    dispatcher,
    started,
    stopped,
    sent,
    ended,
    answers,
    step,
    decided,
    quick,
    warm: () => warm,
    vacancies: () => vacancies,
    claim(jobId: string, { name = "h", exclusive = false, profile = PROFILE } = {}) {
      const job = { jobId, name, exclusive };
      const effects = step({ kind: "claim", job, handler: { ...handler(name), profile } });
      return effects.find((effect) => effect.kind === "claimed")?.answer;
    },
    expect({ exclusive = false, several = false } = {}) {
      step({ kind: "expect", handler: handler("h"), exclusive, several });
    },
    /** The time for which jobs may wait with their slots passes. */
    wait() {
      for (const ticket of timers.splice(0)) step({ kind: "late", ticket });
    },
    order(token: string, { name = "h", exclusive = false, profile = PROFILE } = {}) {
      const order = { ...ORDER, key: { jobId: token, attempt: 1, token }, name, exclusive };
      step({ kind: "orders", orders: [{ order, handler: { ...handler(name), profile } }] });
    },
    /** The profiles that hosts were told to load and to unload, from `host:id` on. */
    code: () =>
      sent.flatMap((command) => {
        if (command.kind === "load") {
          return command.profiles.map(({ id }) => `${command.host}+${id}`);
        }
        return command.kind === "unload"
          ? command.profiles.map((id) => `${command.host}-${id}`)
          : [];
      }),
    up(host: number) {
      quick.add(host);
      step({ kind: "host-up", host });
      step({ kind: "host-said", host, batch: [{ kind: "warm" }] });
    },
    /** The latest run command of the attempt `token`. */
    run(token: string) {
      for (const command of sent.toReversed()) {
        if (command.kind === "run" && command.order.jobId === token) return command;
      }
      return assert.fail(`${token} was not handed to a host`);
    },
    hostOf: (token: string) => world.run(token).host,
    ticketOf: (token: string) => world.run(token).order.ticket,
    say(token: string, report: AttemptReport) {
      const batch = [{ kind: "said", ticket: world.ticketOf(token), report }] as const;
      step({ kind: "host-said", host: world.hostOf(token), batch });
    },
    /** The host reports that `token` has ended while its code runs on. */
    abandon(token: string) {
      const outcome = { kind: "cancelled" } as const;
      const batch = [{ kind: "abandoned", ticket: world.ticketOf(token), outcome }] as const;
      step({ kind: "host-said", host: world.hostOf(token), batch });
    },
    suspect(token: string, why: Suspicion, together: readonly string[] = []) {
      const tickets = [token, ...together].map((one) => world.ticketOf(one));
      const batch = [{ kind: "suspects", tickets, why }] as const;
      step({ kind: "host-said", host: world.hostOf(token), batch });
    },
    stuck: (host: number) => step({ kind: "host-said", host, batch: [{ kind: "stuck" }] }),
    down: (host: number, exit: HostExit) => step({ kind: "host-down", host, exit }),
    /** The host that was started last. */
    newest: () => started.at(-1)?.host ?? 0,
  };
  step({ kind: "prepare", profiles: [PROFILE], fresh: true, count: hosts });
  if (up) { for (const { host } of started) world.up(host); }
  return world;
}

const ORDER = orderOf({ steps: new Map([["s", "1"]]) });

function handler(name: string): PlacedHandler {
  return {
    info: { name, kind: "module", isolation: "worker", timeoutMs: 7, file: "h.ts" },
    url: "file:///h.ts",
    code: NO_CODE,
    permissions: NO_PERMISSIONS,
    profile: PROFILE,
    reduced: [],
  };
}

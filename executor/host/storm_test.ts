import assert from "node:assert/strict";
import { NO_CODE } from "../catalog/handler_code.ts";
import { NO_PERMISSIONS } from "../catalog/permissions.ts";
import type { AttemptReport, HostEvent, Profile } from "../pool/protocol.ts";
import type { SchedulerEffect, SchedulerEvent } from "./events.ts";
import { HostScheduler } from "./scheduler.ts";
import type { SandboxRecord } from "./sandbox_record.ts";

const PROFILES: readonly Profile[] = ["p", "q"].map((id) => ({
  id,
  permissions: NO_PERMISSIONS,
  modules: [],
  code: NO_CODE,
}));
const OK: AttemptReport = { kind: "ended", outcome: { kind: "ok", result: "1" } };
const SANDBOXES_MAX = 6;
const RETIRING_MAX = 2;

/** A small seeded generator (mulberry32): the same seed gives the same run. */
function chance(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** A sandbox in this test: its queue of offers, and the attempts that it has begun. */
interface FakeSandbox {
  readonly record: SandboxRecord;
  readonly queue: { slot: number; sequence: number; ticket: number }[];
  readonly begun: { slot: number; sequence: number; ticket: number }[];
  /** It holds its thread: it claims and answers nothing. */
  spinning: boolean;
}

/** One random run of a host, checked at every step. */
class Storm {
  readonly scheduler = new HostScheduler({
    size: { active: 1, spare: 1 },
    sandboxesMax: SANDBOXES_MAX,
    retiringMax: RETIRING_MAX,
    warmProfilesMax: 1,
    recycleAfter: 20,
    heapMiB: 100,
    solo: false,
  });
  readonly sandboxes = new Map<number, FakeSandbox>();
  readonly ordered = new Set<number>();
  readonly ended = new Set<number>();
  /** Attempts that have ended and whose code still runs. */
  readonly abandoned = new Set<number>();
  readonly aborted = new Set<number>();
  readonly begun = new Set<number>();
  readonly random: () => number;
  nowMs = 0;
  nextTicket = 1;

  constructor(seed: number) {
    this.random = chance(seed);
    this.step({ kind: "load", profiles: PROFILES });
  }

  pick<Item>(items: readonly Item[]): Item | undefined {
    return items[Math.floor(this.random() * items.length)];
  }

  step(event: SchedulerEvent): void {
    for (const effect of this.scheduler.step(event, this.nowMs)) this.perform(effect);
    const retiring = [...this.sandboxes.values()].filter(({ record }) => record.retiring).length;
    assert.ok(this.sandboxes.size - retiring <= SANDBOXES_MAX, "too many sandboxes (executor.G3)");
    assert.ok(retiring <= RETIRING_MAX, "too many sandboxes that retire (executor.A5)");
  }

  perform(effect: SchedulerEffect): void {
    if (effect.kind === "spawn") {
      const { sandbox } = effect;
      this.sandboxes.set(sandbox.id, { record: sandbox, queue: [], begun: [], spinning: false });
    } else if (effect.kind === "terminate") {
      this.sandboxes.delete(effect.sandbox);
    } else if (effect.kind === "post" && effect.command.kind === "start") {
      const { slot, sequence, order: { ticket } } = effect.command;
      this.sandboxes.get(effect.sandbox)?.queue.push({ slot, sequence, ticket });
    } else if (effect.kind === "tell") this.hear(effect.event);
  }

  hear(event: HostEvent): void {
    if (event.kind === "gone") {
      for (const ticket of event.tickets) assert.ok(this.abandoned.delete(ticket), "gone once");
    } else if (event.kind === "abandoned") {
      this.abandoned.add(event.ticket);
      this.end(event.ticket);
    } else if (event.kind === "said" && event.report.kind === "ended") this.end(event.ticket);
  }

  end(ticket: number): void {
    assert.ok(
      this.ordered.has(ticket) && !this.ended.has(ticket),
      `${ticket} ended twice (executor.G1)`,
    );
    this.ended.add(ticket);
  }

  order(): void {
    const ticket = this.nextTicket++;
    this.ordered.add(ticket);
    this.step({
      kind: "run",
      wallMs: 0,
      orders: [{
        ticket,
        jobId: "j",
        attempt: 1,
        name: "h",
        profile: this.random() < 0.8 ? "p" : "q",
        payload: "null",
        timeoutMs: this.random() < 0.7 ? 50 + Math.floor(this.random() * 500) : null,
        graceMs: Math.floor(this.random() * 300),
        scheduledForMs: 0,
        fence: 1,
        checkpoint: "null",
        steps: [],
        exclusive: this.random() < 0.1,
      }],
    });
  }

  abort(): void {
    const ticket = this.pick([...this.ordered].filter((one) => !this.ended.has(one)));
    if (ticket === undefined) return;
    this.aborted.add(ticket);
    this.step({ kind: "abort", ticket, reason: "cancelled" });
    if (!this.begun.has(ticket)) {
      assert.ok(this.ended.has(ticket), "it had not begun (executor.E2)");
    }
  }

  /** A sandbox claims offers, begins some of them, ends some, or begins to spin. */
  work({ record, queue, begun }: FakeSandbox, sandbox: FakeSandbox): void {
    if (!record.up) return this.step({ kind: "seat-up", sandbox: record.id });
    if (sandbox.spinning) return;
    record.table.beat();
    for (const offer of queue.splice(0)) {
      if (sandbox.spinning) {
        queue.push(offer);
        continue;
      }
      if (!record.table.claim(offer.slot, offer.sequence)) continue;
      assert.ok(
        !this.ended.has(offer.ticket),
        `${offer.ticket} begins after its end (executor.E2)`,
      );
      assert.ok(!this.begun.has(offer.ticket), `${offer.ticket} begins twice (executor.G2)`);
      this.begun.add(offer.ticket);
      begun.push(offer);
      record.table.enter(offer.slot);
      sandbox.spinning = this.random() < 0.03;
      if (!sandbox.spinning) record.table.leave();
    }
    const ending = begun.filter(() => this.random() < 0.5);
    begun.splice(0, begun.length, ...begun.filter((one) => !ending.includes(one)));
    const events = ending.map(({ slot, sequence }) => [slot, sequence, OK] as const);
    this.step({ kind: "sandbox-said", sandbox: record.id, events });
  }

  turn(): void {
    const random = this.random();
    if (random < 0.35) this.order();
    else if (random < 0.42) this.abort();
    else if (random < 0.43) {
      const sandbox = this.pick([...this.sandboxes.values()]);
      if (sandbox) {
        this.step({ kind: "seat-down", sandbox: sandbox.record.id, problem: "it broke" });
      }
    }
    for (const sandbox of [...this.sandboxes.values()]) {
      if (this.sandboxes.has(sandbox.record.id) && this.random() < 0.7) this.work(sandbox, sandbox);
    }
    this.tick();
  }

  tick(): void {
    this.nowMs += 10;
    this.step({ kind: "tick", rssMiB: 50 });
  }

  /** All remaining attempts must end: spinning sandboxes through aborts. */
  drain(): void {
    for (let at = 0; at < 400 && this.ended.size < this.ordered.size; at++) {
      for (const ticket of this.ordered) {
        if (!this.ended.has(ticket)) this.step({ kind: "abort", ticket, reason: "drain" });
      }
      this.tick();
    }
  }
}

Deno.test("HostScheduler ends every attempt once and begins none twice, in 200 random runs (executor.G1, executor.G2, executor.G3, executor.E2)", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const storm = new Storm(seed);
    try {
      for (let at = 0; at < 150; at++) storm.turn();
      storm.drain();
      assert.equal(storm.ended.size, storm.ordered.size, "all have ended");
      assert.equal(storm.scheduler.load, 0);
      storm.tick();
      assert.equal(storm.abandoned.size, 0, "nobody's code runs on");
    } catch (error) {
      throw new Error(`seed ${seed}`, { cause: error });
    }
  }
});

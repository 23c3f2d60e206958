/**
 * TimedPauses: stores timed pauses, tells the other nodes of them, and ends them by this node's clock.
 *
 * Invariants: pause.TP3. A job's cooldown holds before it is stored: here at once, and elsewhere one message later.
 * It is stored as soon as the store allows. pause.TP4. A pause ends without the store, and follows a jump of the clock
 * within `LOOK_MS_MAX`. pause.TP5. The start of a tenant's pause costs O(1): slots refuse its jobs at once, and
 * `onChange`, which goes through all waiting tenants, follows with the next look. pause.TP6. Another node's cooldown
 * lasts only if it gets stored: that node may have died, or an operator's end may have overtaken its message.
 * @module
 */
import {
  decodeTimedPause,
  LABEL_TIMED_PAUSE,
  TIMED_PAUSE_KIND,
  timedPauseBehaviour,
  type TimedPauseMessage,
} from "../../actors/timed_pause/behaviour.ts";
import { later, type TimedPausesInForce } from "../../actors/timed_pause/in_force.ts";
import {
  changed,
  COOLDOWN_MS_MAX,
  cooldownOf,
  keptUntilMs,
  keyOf,
  TIMED_PAUSES_MAX,
  type TimedChange,
  type TimedPause,
  type TimedTarget,
} from "../../actors/timed_pause/state.ts";
import type { CooldownRequest } from "../../dispatch/attempts_driver.ts";
import { askIdempotent } from "../../runtime/actor/idempotent_ask_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import {
  type Committed,
  recordsOf,
  type SettingKind,
  SettingsCache,
} from "../../runtime/actor/settings_cache_driver.ts";
import { delay } from "../../runtime/async.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import type { Clock, Timer } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { Fault } from "../../runtime/fault.ts";
import { type ActorId, actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

const LOOK_MS_MAX = 1_000;
/** The least time between two looks, for each pause, ms: after an end, the node lists all waiting tenants again. */
const LOOK_MS_PER_PAUSE = 0.2;
/** How long a job's end waits for its cooldown to be stored, and the time between the tries, ms. */
const STORE_MS = 1_000;
/** How long another node's word is enough (pause.TP6), ms: its record may have to wait for a failover. */
const ANNOUNCED_MS_MAX = 30_000;

const KIND: SettingKind<Committed<TimedPause>> = {
  stored: { kind: TIMED_PAUSE_KIND, label: LABEL_TIMED_PAUSE },
  ...recordsOf(decodeTimedPause, idOf),
  channel: "pause/stored",
  rereadMs: { cluster: 5_000 },
  mayVanish: () => true,
};

export interface TimedPausesOptions {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "ref" | "create">;
  readonly nodes: Nodes;
  /** It is kept current. */
  readonly inForce: TimedPausesInForce;
  /** These pauses have begun or ended. */
  readonly onChange: (changed: readonly TimedTarget[]) => void;
}

/** One per node. Without pauses it sets no timer. */
export class TimedPauses {
  readonly stored: SettingsCache<Committed<TimedPause>> = new SettingsCache(KIND, {
    changed: (changes) => {
      for (const [before, after] of changes) {
        const pause = (after ?? before)?.state;
        if (after !== undefined) this.#confirm(after.state);
        if (pause !== undefined) this.#apply(pause);
      }
    },
  });
  readonly inForce: TimedPausesInForce;
  readonly #options: TimedPausesOptions;
  /** By key (pause.TP3). */
  readonly #unstored = new Map<string, TimedPause>();
  readonly #announcements: Channel<TimedChange, void>;
  #look: { readonly timer: Timer; readonly atMs: number } | undefined;
  /** Monotonic, like the time of a look. */
  #noLookBeforeMs = 0;
  readonly #changed: TimedTarget[] = [];

  constructor(options: TimedPausesOptions) {
    this.#options = options;
    this.inForce = options.inForce;
    const { nodes, clock } = options;
    this.#announcements = nodes.channel("pause/announced", (change: TimedChange, from) => {
      const latestMs = from === nodes.self ? Infinity : clock.wallMs() + ANNOUNCED_MS_MAX;
      this.#anticipate({ ...change, untilMs: Math.min(change.untilMs, latestMs) });
    });
  }

  /** Why the target can't be paused; undefined: it can. */
  whyNoRoom(target: TimedTarget): string | undefined {
    const { kind, place, hold } = target;
    const hasRoom = kind === "queue" && hold === undefined || kind === "queues" ||
      this.inForce.get(target) ||
      this.inForce.countIn(place) < TIMED_PAUSES_MAX;
    if (hasRoom) return undefined;
    return `${TIMED_PAUSES_MAX} pauses with an end are in effect in "${place}": pause a whole queue`;
  }

  /** Pauses the target for so long from now; 0 ends its pause. Resolves when all nodes know. */
  async set(target: TimedTarget, forMs: number): Promise<void> {
    if (forMs === 0 && this.inForce.get(target) === undefined) return;
    const untilMs = forMs === 0 ? 0 : Math.ceil(this.#options.clock.wallMs() + forMs);
    await (await this.#store({ ...target, untilMs }, { insists: true })).everywhere();
  }

  /** Begins a job's cooldown (pause.TP3), as `AttemptsOptions.coolDown` says. */
  coolDown(
    { jobId, queue, key, scope, untilMs: askedMs }: CooldownRequest,
  ): string | Promise<void> {
    const { clock, nodes } = this.#options;
    if (scope === "key" && key === null) return "the job has no concurrencyKey";
    const target = cooldownOf(queue, scope === "key" ? key! : undefined);
    const refusal = this.whyNoRoom(target);
    if (refusal !== undefined) return refusal;
    if (askedMs <= clock.wallMs()) return Promise.resolve();
    const untilMs = Math.ceil(Math.min(askedMs, clock.wallMs() + COOLDOWN_MS_MAX));
    const change = { ...target, untilMs, jobId };
    for (const boot of nodes.all()) this.#announcements.tell(boot, change);
    if (scope === "queue") this.#notify();
    return Promise.race([this.#storeEventually(change), delay(STORE_MS, { clock })]);
  }

  /** Compares all pauses with the clock (pause.TP4). Cost: O(pauses). */
  review(): void {
    const { clock } = this.#options;
    const nowMs = clock.wallMs();
    const all = [...this.stored.all().map(({ state }) => state), ...this.#unstored.values()];
    this.#look?.timer.cancel();
    this.#look = undefined;
    this.#noLookBeforeMs = clock.monotonicMs() + all.length * LOOK_MS_PER_PAUSE;
    let nextMs = Infinity;
    for (const pause of all) {
      const isOver = pause.untilMs <= nowMs;
      if (!isOver) nextMs = Math.min(nextMs, pause.untilMs);
      if (isOver === (this.inForce.get(pause) !== undefined)) this.#apply(pause);
    }
    for (const [key, { untilMs }] of this.#unstored) {
      if (untilMs <= nowMs) this.#unstored.delete(key);
    }
    this.stored.forget(({ state }) => keptUntilMs(state) <= nowMs);
    if (all.length > 0) this.#lookIn(nextMs - nowMs);
    this.#notify();
  }

  #anticipate(change: TimedChange): void {
    const known = this.#known(change);
    if (known !== undefined && known.untilMs >= change.untilMs) return;
    const nowMs = this.#options.clock.wallMs();
    this.#unstored.set(keyOf(change), changed(known, { change, nowMs }));
    this.#apply(this.#unstored.get(keyOf(change))!);
  }

  /** A stored pause replaces an announced one that it includes, and a request's replaces any. */
  #confirm(pause: TimedPause): void {
    const announcedMs = this.#unstored.get(keyOf(pause))?.untilMs ?? Infinity;
    const replaces = pause.jobId === undefined || pause.untilMs >= announcedMs;
    if (replaces) this.#unstored.delete(keyOf(pause));
  }

  #known(target: TimedTarget): TimedPause | undefined {
    return later(this.stored.get(idOf(target))?.state, this.#unstored.get(keyOf(target)));
  }

  /** Puts into force what is known of this pause's target. */
  #apply(pause: TimedPause): void {
    const { clock } = this.#options;
    const known = this.#known(pause);
    const leftMs = (known?.untilMs ?? 0) - clock.wallMs();
    this.#lookIn(leftMs > 0 ? leftMs : Infinity);
    if (!this.inForce.set(known ?? pause, leftMs > 0)) return;
    this.#changed.push(pause);
    if (pause.kind !== "tenant" || leftMs <= 0) queueMicrotask(() => this.#notify()); // (pause.TP5)
  }

  #notify(): void {
    if (this.#changed.length > 0) this.#options.onChange(this.#changed.splice(0));
  }

  #lookIn(wantedMs: number): void {
    const { clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const inMs = Math.min(LOOK_MS_MAX, Math.max(wantedMs, this.#noLookBeforeMs - nowMs));
    if (this.#look !== undefined && this.#look.atMs <= nowMs + inMs) return;
    this.#look?.timer.cancel();
    this.#look = { atMs: nowMs + inMs, timer: clock.after(Math.ceil(inMs), () => this.review()) };
  }

  /** Gives up when the cooldown has ended, or another has replaced it. The session reports an unreachable store. */
  async #storeEventually(change: TimedChange): Promise<void> {
    do {
      const published = await this.#store(change, { insists: false }).catch(reportIfBug);
      if (published !== undefined) return await published.everywhere();
      await delay(STORE_MS, { clock: this.#options.clock });
    } while (this.#unstored.get(keyOf(change))?.untilMs === change.untilMs);
  }

  /** `insists`: it waits for the takeover of a dead node. A cooldown may be over by then. */
  async #store(
    change: TimedChange,
    how: { insists: boolean },
  ): Promise<{ readonly everywhere: () => Promise<void> }> {
    return this.stored.publish(KIND.read(await this.#commit(change, how)));
  }

  async #commit(change: TimedChange, { insists }: { insists: boolean }): Promise<Snapshot> {
    const { clock, system } = this.#options;
    const [id, kind] = [idOf(change), TIMED_PAUSE_KIND];
    const ref = system.ref<TimedPauseMessage, true>(kind, id);
    const message = { kind: "change", change } as const;
    const ask = () => insists ? askIdempotent(ref, message, { clock }) : ref.ask(message);
    let outcome = await ask();
    if (outcome.kind === "missing") {
      const nowMs = clock.wallMs();
      const first = timedPauseBehaviour.encode(changed(undefined, { change, nowMs }));
      const created = await system.create({
        id,
        kind,
        createdAtMs: nowMs,
        body: "{}",
        ...first,
        needsRoom: false,
      });
      if (created.kind !== "exists") return created.snapshot;
      outcome = await ask();
    }
    if (outcome.kind === "replied") return outcome.snapshot;
    const why = `the pause may not have been stored (${outcome.kind}): try again`;
    throw new Fault("pause.set", "unavailable", { message: why });
  }
}

/** Inside the form that calendars have reserved. */
function idOf(target: TimedTarget): ActorId {
  return actorId(`${sha256(keyOf(target)).slice(0, 32)}/pause@calendar`);
}

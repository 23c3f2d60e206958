/**
 * OutageAlert: stands in, on one node, for one incident of `store.down` while the store can't hold it.
 *
 * Intuition: the nodes compare notes every second. One of them tells each channel. When none is affected any more, each
 * gives the incident the same events, which say who was told; the incident then sends the end, durably. Nodes that
 * can't reach each other each tell the channels: better twice than never.
 *
 * Invariants: alert.OA1. A node claims a channel before it asks the others, and sends only if none of them has claimed
 * or told it. alert.OA2. The incident hears of the outage only when nothing is being sent, so the end comes last.
 * @module
 */
import { exponentialBackoff } from "../../../runtime/backoff.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { RETRY_NO_SOONER } from "../../job/retry_after.ts";
import type { AlertChannel } from "../channel.ts";
import { RESEND_EVERY_MS } from "../channels/alertmanager.ts";
import type { DeliveryContext } from "../delivery/delivery_driver.ts";
import { DeliveryError } from "../delivery/delivery_error.ts";
import type { Delivery } from "../delivery/job.ts";
import { fingerprint, incidentId, notificationId } from "../ids.ts";
import { channelsTold } from "../incident/channels_told.ts";
import { RENOTIFY_AFTER_MS } from "../incident/state.ts";
import type { AlertRule } from "../rule.ts";
import { silentUntil } from "../silence.ts";
import { isSent, merged, noticeOf, type Outage, STORE_DOWN_MIN_MS } from "./outage.ts";

/** An affected node that says nothing for this long is no longer waited for, ms. */
export const GONE_AFTER_MS = 30_000;
/** How long one delivery may take, ms: the end waits for it. */
const SEND_MS = 60_000;
const BACKOFF = { minTimeout: 2_000, maxTimeout: 60_000 };
/** How long a node gives way to a claim of one with a lower id, ms: until that has claimed again. */
const GIVE_WAY_MS = 4_000;

/** What one node tells the others. */
export interface OutageNote {
  readonly outage: Outage;
  readonly isDown: boolean;
  /** The channels that it is about to tell. */
  readonly claims: readonly string[];
}

/** What sending needs of the node. None of it may need the store. */
export interface OutageChannels {
  readonly clock: Clock;
  readonly log: (level: "warn", message: string, fields: Readonly<Record<string, unknown>>) => void;
  readonly rules: () => readonly AlertRule[];
  readonly channels: () => Readonly<Record<string, AlertChannel>>;
  readonly installation: () => string | undefined;
  readonly deliver: (ctx: DeliveryContext, delivery: Delivery) => Promise<unknown>;
}

interface OutageAlertOptions extends OutageChannels {
  readonly rule: AlertRule;
  readonly boot: string;
  /** Until when somebody has silenced its incident, ms. */
  readonly silencedUntilMs: () => number;
  /** The notes of the other nodes that answer, by their boots; null: that one has none. */
  readonly compare: (note: OutageNote) => Promise<ReadonlyMap<string, OutageNote | null>>;
}

/** This node's attempts at one channel. */
interface Tries {
  failures: number;
  /** Monotonic. */
  nextMs: number;
  checkpoint: unknown;
}

export class OutageAlert {
  #outage: Outage;
  /** Why this node can't use the store; null: it can. */
  #cause: string | null = null;
  /** When each other node last said that it is affected, or sending (ms, monotonic). */
  readonly #affected = new Map<string, number>();
  readonly #claims = new Set<string>();
  readonly #tries = new Map<string, Tries>();
  #isComparing = false;

  constructor(outage: Outage, readonly options: OutageAlertOptions) {
    this.#outage = outage;
  }

  get note(): OutageNote {
    return { outage: this.#outage, isDown: this.#cause !== null, claims: [...this.#claims] };
  }

  /** True when no node is known to be affected, or sending (alert.OA2). */
  get isOver(): boolean {
    const heardMs = Math.max(...this.#affected.values());
    return this.#cause === null && this.#claims.size === 0 &&
      heardMs + GONE_AFTER_MS <= this.options.clock.monotonicMs();
  }

  get isWorthTelling(): boolean {
    const { sinceMs, untilMs, replaced } = this.#outage;
    return untilMs - sinceMs >= STORE_DOWN_MIN_MS || replaced !== null || isSent(this.#outage);
  }

  /** Takes in what this node has seen itself. */
  saw(outage: Outage, cause: string | null): void {
    this.#outage = merged(this.#outage, { ...outage, id: this.#outage.id });
    this.#cause = cause;
  }

  /** Takes in another node's note. */
  heard(from: string, note: OutageNote | null): void {
    this.#affected.delete(from);
    if (note === null) return;
    const { outage, isDown, claims } = note;
    // The end of an earlier outage may have been sent already.
    if (!isDown && outage.untilMs < this.#outage.sinceMs) return;
    if (this.#cause === null && this.#outage.untilMs < outage.sinceMs) return;
    this.#outage = merged(this.#outage, outage);
    const nowMs = this.options.clock.monotonicMs();
    if (isDown || claims.length > 0) this.#affected.set(from, nowMs);
    if (from > this.options.boot) return;
    for (const tries of claims.map((name) => this.#triesOf(name))) {
      tries.nextMs = Math.max(tries.nextMs, nowMs + GIVE_WAY_MS);
    }
  }

  /** Compares notes, and begins to send what is due. True: it is over, and the others know what this node knows. */
  async check(): Promise<boolean> {
    const { rule, compare } = this.options;
    // Only the incident can count events.
    if (!this.isWorthTelling || rule.threshold.count > 1) return this.#cause === null;
    if (this.#isComparing) return false;
    const due = this.#dueChannels();
    for (const name of due) this.#claims.add(name); // (alert.OA1)
    const { note } = this;
    this.#isComparing = true;
    const others = [...await compare(note)];
    this.#isComparing = false;
    for (const [from, theirs] of others) this.heard(from, theirs);
    for (const name of due) {
      const isClaimed = others.some(([, theirs]) => theirs?.claims.includes(name));
      const isTold = Object.hasOwn(this.#outage.sent, name) &&
        !Object.hasOwn(note.outage.sent, name);
      if (!isClaimed && !isTold) void this.#send(name);
      else this.#claims.delete(name);
    }
    return this.isOver && knownOf(note) === knownOf(this.note);
  }

  #dueChannels(): readonly string[] {
    const { clock, channels } = this.options;
    const { about, sinceMs, untilMs, sent } = this.#outage;
    const rules = this.options.rules();
    const rule = rules.find(({ name }) => name === about.rule);
    if (rule === undefined || this.#cause === null) return [];
    if (untilMs - sinceMs < Math.max(STORE_DOWN_MIN_MS, rule.gatherMs)) return [];
    const isSilent = silentUntil(rule.silence, clock.wallMs()) !== null ||
      clock.wallMs() < this.options.silencedUntilMs();
    return channelsTold(rule, { about, rules }).filter((name) =>
      (Object.hasOwn(sent, name) ? channels()[name]?.type === "alertmanager" : !isSilent) &&
      !this.#claims.has(name) && this.#triesOf(name).nextMs <= clock.monotonicMs()
    );
  }

  #triesOf(channel: string): Tries {
    return this.#tries.getOrInsertComputed(
      channel,
      () => ({ failures: 0, nextMs: -Infinity, checkpoint: null }),
    );
  }

  async #send(channel: string): Promise<void> {
    const { clock } = this.options;
    const tries = this.#triesOf(channel);
    const late = new AbortController();
    const timer = clock.after(SEND_MS, () => late.abort(new Error("the receiver took too long")));
    let pauseMs = RESEND_EVERY_MS;
    try {
      if (this.#cause !== null) await this.#deliver(channel, this.#cause, late.signal);
    } catch (error) {
      const known = error instanceof DeliveryError ? error : new DeliveryError(String(error));
      this.#warn(channel, known.message);
      pauseMs = known.retryable
        ? Math.max(exponentialBackoff(tries.failures++, BACKOFF), known[RETRY_NO_SOONER])
        : RENOTIFY_AFTER_MS;
    }
    timer.cancel();
    tries.nextMs = clock.monotonicMs() + pauseMs;
    this.#claims.delete(channel);
  }

  async #deliver(channel: string, cause: string, signal: AbortSignal): Promise<void> {
    const { about, id } = this.#outage;
    const tries = this.#triesOf(channel);
    const installation = this.options.installation();
    const named = installation !== undefined && { installation };
    const notice = { ...noticeOf(this.#outage, cause), ...named };
    const answer = await this.options.deliver({
      jobId: notificationId(incidentId(about), fingerprint(`${id}/${channel}`)),
      signal,
      lastCheckpoint: tries.checkpoint,
      checkpoint: (value) => Promise.resolve(void (tries.checkpoint = value)),
      log: (text) => this.#warn(channel, String(text)),
    }, { channel, notice });
    const { key } = (answer ?? {}) as { readonly key?: string };
    const told = { asEpisode: notice.episode, ...named, ...(key !== undefined && { keys: [key] }) };
    this.#outage = merged(this.#outage, { ...this.#outage, sent: { [channel]: told } });
  }

  #warn(channel: string, problem: string): void {
    const fields = { event: "alerts.undelivered", channel, problem };
    this.options.log("warn", "could not send the alert about the store's outage", fields);
  }
}

/** What the nodes must agree on, so that the incident takes their events for the same. */
function knownOf({ outage: { id, replaced, sent }, isDown }: OutageNote): string {
  return JSON.stringify([id, replaced, Object.keys(sent), isDown]);
}

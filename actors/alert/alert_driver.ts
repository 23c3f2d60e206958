/**
 * AlertDriver: brings events to the incidents that they belong to, by this node's present rules.
 *
 * Intuition: what actors report is durable, and told by an outbox (alert.RP1). What the node itself notices is in
 * memory, goes the same way, and is tried until it is told.
 *
 * Invariants: alert.AD1. A report is told only when each incident that it concerns has committed its events
 * (outbox.OD1). alert.AD3. Memory is bounded: reports by the gate, what this node noticed by
 * `PENDING_LOCAL_EVENTS_MAX`, beyond which the newest is dropped, and logged. alert.AD4. What this node noticed of one
 * subject is told in its order, however often the first has to be tried: the last word is how things stand.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { OutboxItem, OutboxRoute } from "../outbox/outbox.ts";
import { type OutboxDriver, type OutboxSystem, tellOrMake } from "../outbox/outbox_driver.ts";
import type { AlertEvent, AlertKind, EndCounts } from "./event.ts";
import { incidentId, type IncidentSubject, subjectOf } from "./ids.ts";
import { draftOfIncident, INCIDENT_KIND } from "./incident/codec.ts";
import type { IncidentMessage } from "./incident/messages.ts";
import { ALERT_OUTBOX } from "./outbox.ts";
import { type AlertRule, concerns } from "./rule.ts";

/** Events noticed by this node that wait to be told. */
export const PENDING_LOCAL_EVENTS_MAX = 1_000;
/** Pause before what this node noticed is tried again, ms. */
const RETRY_EVERY_MS = 1_000;
/** After so many tries an event is dropped if half of the room is taken: an unreadable incident must not use it all. */
const TRIES_MAX = 600;

/** What the driver needs of its node. */
export interface AlertDriverOptions {
  readonly system: OutboxSystem;
  /** Registers the outbox of reports. */
  readonly outbox: <Content, Item>(
    route: OutboxRoute<Content, Item>,
  ) => OutboxDriver<Content, Item>;
  readonly clock: Clock;
  readonly rules: () => readonly AlertRule[];
  readonly log: (
    level: "warn",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

/** An event, and the incident that hears of it. */
interface IncidentEvent {
  readonly event: AlertEvent;
  readonly subject: IncidentSubject;
}

/** What this node noticed, and for which rule alone it is. */
interface Noticed {
  readonly event: AlertEvent;
  readonly only: AlertRule | undefined;
}

/** The way of events. */
export class AlertDriver {
  readonly #outbox: OutboxDriver<readonly AlertEvent[], IncidentEvent>;
  readonly #raised = new Map<AlertKind, number>();
  /** By subject: what waits to be told, the first of it under way (alert.AD4). */
  readonly #localEvents = new Map<string, Noticed[]>();
  #noticedCount = 0;

  constructor(private readonly options: AlertDriverOptions) {
    this.#outbox = options.outbox<readonly AlertEvent[], IncidentEvent>({
      outbox: ALERT_OUTBOX,
      recipient: INCIDENT_KIND,
      items: (events) => {
        for (const event of events) this.count(event);
        return events.flatMap((event) => this.#itemsOf(event));
      },
      messageOf: (items): IncidentMessage => ({
        kind: "events",
        events: items.map(({ event }) => event),
      }),
      whenMissing: (items) => {
        // That something is over is no news to an incident that never was.
        const first = items.find(({ event }) => event.status !== "resolved");
        return first === undefined ? null : draftOfIncident(first.subject, options.clock.wallMs());
      },
    });
  }

  /** Events of each kind that this node took on since its start. */
  get raised(): ReadonlyMap<AlertKind, number> {
    return this.#raised;
  }

  /** This node noticed it by itself (alert.AD3); `only`: it is for the incidents of that rule alone. */
  raise(event: AlertEvent, only?: AlertRule): void {
    if (this.#noticedCount < PENDING_LOCAL_EVENTS_MAX) this.count(event);
    this.tell(event, only);
  }

  /** The same for an event that has been counted. */
  tell(event: AlertEvent, only?: AlertRule): void {
    const { kind, subject } = event;
    if (this.#noticedCount >= PENDING_LOCAL_EVENTS_MAX) {
      return this.#logDropped(event);
    }
    this.#noticedCount++;
    const key = JSON.stringify([kind, subject, only?.name]);
    const line = this.#localEvents.getOrInsertComputed(key, () => []);
    if (line.push({ event, only }) === 1) this.#tryFirst(key, TRIES_MAX);
  }

  /** So many jobs ended here: each rule about their queue reckons with it. What cannot be told now is lost. */
  countEnds({ queue, ok, failed }: EndCounts): void {
    const { rules, system, clock } = this.options;
    const about = { kind: "failure-rate", labels: { queue } } as const;
    for (const rule of rules().filter((rule) => concerns(rule, about))) {
      const subject = subjectOf(rule, about);
      const message: IncidentMessage = { kind: "ends", ok, failed };
      const to = { kind: INCIDENT_KIND, id: incidentId(subject) };
      const make = () => draftOfIncident(subject, clock.wallMs());
      tellOrMake(system, { to, message }, make, () => {});
    }
  }

  /** Adds to {@link raised}. */
  count({ kind, status }: Pick<AlertEvent, "kind" | "status">): void {
    if (status === "firing") this.#raised.set(kind, (this.#raised.get(kind) ?? 0) + 1);
  }

  #logDropped({ kind, subject }: AlertEvent): void {
    const fields = { event: "alerts.dropped", kind, subject };
    this.options.log("warn", "an alert was dropped: too many alerts are waiting", fields);
  }

  #tryFirst(key: string, tries: number): void {
    const line = this.#localEvents.get(key);
    const [first] = line ?? [];
    if (line === undefined || first === undefined) return void this.#localEvents.delete(key);
    const { event, only } = first;
    const items = this.#itemsOf(event, only && [only]);
    this.#outbox.deliver(items, (outcome) => {
      const hasRoom = this.#noticedCount < PENDING_LOCAL_EVENTS_MAX / 2;
      if (outcome === "failed" && (tries > 1 || hasRoom)) {
        this.options.clock.after(RETRY_EVERY_MS, () => this.#tryFirst(key, tries - 1));
        return;
      }
      if (outcome === "failed") this.#logDropped(event);
      this.#noticedCount--;
      line.shift();
      this.#tryFirst(key, TRIES_MAX);
    });
  }

  /** One for each incident that `event` belongs to: by every rule that it concerns, or by `rules`. */
  #itemsOf(
    event: AlertEvent,
    rules = this.options.rules().filter((rule) => concerns(rule, event)),
  ): OutboxItem<IncidentEvent>[] {
    return rules.map((rule) => {
      const subject = subjectOf(rule, event);
      return { to: incidentId(subject), item: { event, subject } };
    });
  }
}

/**
 * StoreMonitor: notices that the store fails, hangs or may have lost writes, and keeps an `OutageAlert` for each rule
 * about that, until its incident can take over.
 *
 * A node that is well keeps one too, when it hears that a channel was told: the affected node may never come back.
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import { deadline } from "../../../runtime/async.ts";
import type { Channel, Nodes } from "../../../runtime/cluster/nodes_driver.ts";
import type { Fault } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { AlertEvent } from "../event.ts";
import { incidentId, subjectOf } from "../ids.ts";
import { type AlertRule, concerns } from "../rule.ts";
import { eventsOf, isSent, type Outage, STORE_DOWN_MIN_MS, WRITES_IN_DOUBT } from "./outage.ts";
import { OutageAlert, type OutageChannels, type OutageNote } from "./outage_alert_driver.ts";

/** A store hangs when it has neither renewed the session nor failed to for this long, ms. SQLite has no time-outs. */
const HANGS_AFTER_MS = 10_000;
/** How long another node's note is waited for, ms. */
const ANSWER_MS = 2_000;
/** How often the incidents' silences are read, in case a notice of one was lost, ms. */
const SILENCES_EVERY_MS = 300_000;
/** How long after an outage this node may still notice its restart, ms. A later failover may have the same name. */
const NOTICED_WITHIN_MS = 30_000;

/** What the monitor needs of its node. */
export interface StoreMonitorOptions extends OutageChannels {
  readonly node: string;
  readonly nodes: Nodes;
  /** The time since a renewal of the session last succeeded or failed, ms. */
  readonly silentMs: () => number;
  /** Until when somebody has silenced that incident, ms; 0: nobody has. Rejects with a `Fault`. */
  readonly silenceOf: (incident: ActorId) => Promise<number>;
  /** Called once for each outage, whatever the rules. */
  readonly count: () => void;
  /** Brings an event to the incident of that rule. */
  readonly tell: (event: AlertEvent, rule: AlertRule) => void;
}

export class StoreMonitor {
  /** By incident. */
  readonly #alerts = new Map<string, OutageAlert>();
  readonly #calls: Channel<OutageNote, OutageNote | null>;
  /** By incident: they must be known before the store is gone. */
  readonly #silences = new Map<string, number>();
  /** By incident: the restart or failover that it was last given, and when (ms, monotonic). */
  readonly #reported = new Map<string, { readonly replaced: string; readonly atMs: number }>();
  readonly #silenceNotices: Channel<null, void>;
  #nextSilencesMs = -Infinity;
  #fault: Fault | null = null;
  #downSinceMs: number | null = null;
  #isCounted = false;

  constructor(private readonly options: StoreMonitorOptions) {
    this.#calls = options.nodes.channel("alerts/outage", (note, from) => this.#heard(from, note));
    this.#silenceNotices = options.nodes.channel("alerts/silenced", () => this.#readSilences());
  }

  /** The silence of some incident has changed. */
  silenced(): void {
    for (const node of this.options.nodes.all()) {
      this.#silenceNotices.tell(node, null);
    }
  }

  /** The store's present fault; null: none any more. */
  health(fault: Fault | null): void {
    this.#fault = fault;
    this.#look(null);
  }

  /** The store's server was restarted, or another has taken over. */
  replaced(server: string): void {
    this.options.log("warn", WRITES_IN_DOUBT, { event: "store.replaced" });
    this.#look(server);
  }

  /** Call it every second. */
  check(): void {
    if (this.options.clock.monotonicMs() >= this.#nextSilencesMs) this.#readSilences();
    this.#look(null);
    if (this.#downSinceMs === null && this.#alerts.size === 0) this.#isCounted = false;
    for (const [id, alert] of this.#alerts) {
      void alert.check().then((isOver) => {
        if (isOver && !alert.note.isDown && this.#alerts.get(id) === alert) this.#handOver(id);
      });
    }
  }

  /** The node stops: gives the incidents what is over. */
  close(): void {
    for (const [id, alert] of this.#alerts) if (alert.isOver) this.#handOver(id);
  }

  #readSilences(): void {
    const { clock, node, rules, silenceOf } = this.options;
    this.#nextSilencesMs = clock.monotonicMs() + SILENCES_EVERY_MS;
    const event = { kind: "store.down", labels: { node } } as const;
    for (const rule of rules().filter((rule) => concerns(rule, event))) {
      const id = incidentId(subjectOf(rule, event));
      silenceOf(id).then((untilMs) => this.#silences.set(id, untilMs), reportIfBug);
    }
  }

  #look(replaced: string | null): void {
    const { clock, node, nodes, rules, silentMs, count } = this.options;
    const cause = this.#fault?.message ??
      (silentMs() > HANGS_AFTER_MS ? "it doesn't answer" : null);
    if (cause === null && replaced === null && this.#downSinceMs === null) return;
    if (cause !== null && this.#downSinceMs === null) {
      // Another outage begins, and must be told anew.
      this.close();
      this.#isCounted = false;
    }
    const untilMs = clock.wallMs();
    const sinceMs = this.#downSinceMs ?? untilMs;
    this.#downSinceMs = cause === null ? null : sinceMs;
    if (!this.#isCounted && (replaced !== null || untilMs - sinceMs >= STORE_DOWN_MIN_MS)) {
      this.#isCounted = true;
      count();
    }
    const event = { kind: "store.down", labels: { node } } as const;
    const seen = { id: `${sinceMs}/${nodes.self}`, nodes: [node], sinceMs, untilMs, replaced };
    // An alert outlasts a change of its rule.
    const earlier = [...this.#alerts.values()].filter(({ note }) => note.isDown);
    const present = rules().filter((rule) => concerns(rule, event))
      .filter((rule) => !this.#wasReported(incidentId(subjectOf(rule, event)), replaced))
      .map((rule) => this.#alertOf({ ...seen, about: subjectOf(rule, event), sent: {} }, rule));
    for (const alert of new Set([...earlier, ...present])) {
      alert.saw({ ...alert.note.outage, ...seen }, cause);
    }
  }

  /** This node may have heard of a restart from the others, and reported it, before it notices that restart itself. */
  #wasReported(id: string, replaced: string | null): boolean {
    const last = this.#reported.get(id);
    return last?.replaced === replaced &&
      this.options.clock.monotonicMs() < last.atMs + NOTICED_WITHIN_MS;
  }

  #alertOf(outage: Outage, rule: AlertRule): OutageAlert {
    const id = incidentId(outage.about);
    return this.#alerts.getOrInsertComputed(id, () =>
      new OutageAlert(outage, {
        ...this.options,
        rule,
        boot: this.options.nodes.self,
        silencedUntilMs: () => this.#silences.get(id) ?? 0,
        compare: (note) => this.#compare(note),
      }));
  }

  #handOver(id: string): void {
    const alert = this.#alerts.get(id);
    this.#alerts.delete(id);
    if (!alert?.isWorthTelling) return;
    const { replaced } = alert.note.outage;
    if (replaced !== null) {
      this.#reported.set(id, { replaced, atMs: this.options.clock.monotonicMs() });
    }
    for (const event of eventsOf(alert.note.outage)) this.options.tell(event, alert.options.rule);
  }

  #heard(from: string, note: OutageNote): OutageNote | null {
    const { outage, isDown } = note;
    const rule = this.options.rules().find(({ name }) => name === outage.about.rule);
    const alert = rule !== undefined && isDown && isSent(outage)
      ? this.#alertOf(outage, rule)
      : this.#alerts.get(incidentId(outage.about));
    alert?.heard(from, note);
    return alert?.note ?? null;
  }

  async #compare(note: OutageNote): Promise<ReadonlyMap<string, OutageNote | null>> {
    const notes = new Map<string, OutageNote | null>();
    await Promise.allSettled(
      this.options.nodes.others().map(async ({ boot }) =>
        notes.set(boot, await deadline(this.#calls.ask(boot, note), ANSWER_MS, this.options))
      ),
    );
    return notes;
  }
}

/**
 * Resend: tells Alertmanagers again what is open, and for a while what is over.
 *
 * Intuition: they keep alerts in memory, and expect to hear of them for as long as they last. An incident is told of
 * first, and of its end, by jobs (incident/transition.ts); in between one node reads which are open, and repeats it. Whatever a
 * resend gets wrong, because an incident ended meanwhile, the next one puts right.
 *
 * Invariants: alert.RS1. Only what a channel was told by a job is repeated to it. alert.RS2. What one resend told to be
 * open and the next finds over is told to be over for {@link OVER_FOR_MS}.
 * Source: prometheus.io, "Alertmanager: clients".
 * @module
 */
import { reportIfBug } from "../../../runtime/caught_bug.ts";
import type { Clock, Timer } from "../../../runtime/clock.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import { Secrets, type SecretStore } from "../../../runtime/secrets/secrets_driver.ts";
import type { AlertChannel, AlertmanagerChannel } from "../channel.ts";
import { RESEND_EVERY_MS } from "../channels/alertmanager.ts";
import { decodeIncident, INCIDENT_KIND, statusLabel } from "../incident/codec.ts";
import { notificationOf } from "../incident/notification_of.ts";
import type { AlertNotification } from "../notification.ts";
import type { EgressSettings } from "../../../runtime/http/proxy.ts";
import { sendToAlertmanagers } from "./alertmanager_driver.ts";

/** How long an end is repeated, ms: longer than a restart takes. */
const OVER_FOR_MS = 5 * RESEND_EVERY_MS;
/** Incidents of one request, and of one resend: the oldest. */
const PAGE = 200;
const INCIDENTS_MAX = 5_000;

/** What the driver needs of its node. */
export interface ResendOptions {
  readonly clock: Clock;
  readonly channels: () => Readonly<Record<string, AlertChannel>>;
  readonly secrets: SecretStore;
  /** Whether requests go through a proxy; absent: the defaults. */
  readonly egress?: EgressSettings | undefined;
  readonly publicUrl: string | null;
  readonly system: Pick<ActorSystem, "find" | "readAll">;
  /** True while this node is the one that does it. */
  readonly isOurs: () => boolean;
  readonly log: (
    level: "warn",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

/** Repeats alerts from one node. */
export class ResendDriver {
  /** What was told to be open by the resend before, and what is over since when. */
  #open: ReadonlySet<ActorId> = new Set();
  readonly #over = new Map<ActorId, number>();
  readonly #stop = new AbortController();
  #timer: Timer | undefined;

  constructor(private readonly options: ResendOptions) {}

  get #channels(): readonly (readonly [string, AlertmanagerChannel])[] {
    return Object.entries(this.options.channels())
      .flatMap(([name, channel]) => channel.type === "alertmanager" ? [[name, channel]] : []);
  }

  /** Begins, where there is an Alertmanager. Idempotent. */
  start(): void {
    if (this.#channels.length === 0 || this.#timer !== undefined || this.#stop.signal.aborted) {
      return;
    }
    const again = () => {
      this.#timer = undefined;
      this.start();
    };
    this.#timer = this.options.clock.after(
      RESEND_EVERY_MS,
      // The store is away: the next one reads it again.
      () => void this.resend().catch(reportIfBug).then(again),
    );
  }

  /** Ends. Idempotent. */
  close(): void {
    this.#timer?.cancel();
    this.#stop.abort(new Error("the node is stopping"));
  }

  /** Tells every Alertmanager how things stand. Rejects when that can't be read. */
  async resend(): Promise<void> {
    if (!this.options.isOurs()) {
      this.#open = new Set();
      return this.#over.clear();
    }
    const open = await this.#read();
    const over = await this.#ended(open);
    await Promise.all(this.#channels.map(async ([name, channel]) => {
      const notices = [...open, ...over].flatMap((one) => this.#noticeFor(name, one) ?? []);
      for (let at = 0; at < notices.length; at += PAGE) {
        await this.#send(name, channel, notices.slice(at, at + PAGE));
      }
    }));
  }

  async #read(): Promise<readonly Snapshot[]> {
    const found: Snapshot[] = [];
    let cursor: string | null | undefined;
    do {
      const page = await this.options.system.find({
        kind: INCIDENT_KIND,
        labels: [statusLabel("firing")],
        order: "oldest",
        limit: PAGE,
        ...(cursor != null && { cursor }),
      });
      found.push(...page.snapshots);
      cursor = page.cursor;
    } while (cursor !== null && found.length < INCIDENTS_MAX);
    if (cursor !== null) {
      const problem =
        `only the oldest ${INCIDENTS_MAX} firing alerts are resent, so Alertmanager takes the others for resolved`;
      this.options.log("warn", "could not resend ongoing alerts", {
        event: "alerts.resend",
        problem,
      });
    }
    return found;
  }

  /** Those that were open, and are no longer (alert.RS2). */
  async #ended(open: readonly Snapshot[]): Promise<readonly Snapshot[]> {
    const nowMs = this.options.clock.wallMs();
    const ids = new Set(open.map(({ id }) => id));
    for (const id of this.#open) if (!ids.has(id)) this.#over.set(id, nowMs);
    for (const [id, sinceMs] of this.#over) {
      if (ids.has(id) || nowMs - sinceMs > OVER_FOR_MS) this.#over.delete(id);
    }
    this.#open = ids;
    const found = await this.options.system.readAll([...this.#over.keys()].slice(0, PAGE));
    return found.filter((one) => one !== undefined);
  }

  /** What `channel` is told of an incident; undefined: it was never told of it (alert.RS1). */
  #noticeFor(channel: string, snapshot: Snapshot): AlertNotification | undefined {
    const state = decodeIncident(snapshot);
    const known = state.channels[channel];
    if (known === undefined || known.told === null || state.status === "quiet") return undefined;
    const nowMs = this.options.clock.wallMs();
    const notification = notificationOf(state, { id: snapshot.id, tells: state.status, nowMs });
    const { installation } = known;
    return { ...notification, ...(installation !== undefined && { installation }) };
  }

  async #send(
    name: string,
    channel: AlertmanagerChannel,
    notices: readonly AlertNotification[],
  ): Promise<void> {
    const { clock, log, publicUrl, egress } = this.options;
    const secrets = new Secrets(this.options.secrets);
    const { signal } = this.#stop;
    await sendToAlertmanagers(channel, notices, { clock, secrets, signal, publicUrl, egress })
      .catch(
        (error) => {
          if (signal.aborted) return;
          const problem = secrets.clean(error instanceof Error ? error.message : String(error));
          const fields = { event: "alerts.resend", channel: name, problem };
          log("warn", "could not resend ongoing alerts", fields);
        },
      );
  }
}

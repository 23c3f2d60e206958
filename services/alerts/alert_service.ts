/**
 * AlertService: the use cases of alerts.
 *
 * Intuition: as with jobs, changes are questions to the incident's actor, and reads go to the store,
 * where only committed states are.
 * @module
 */
import { deliveryJob } from "../../actors/alert/delivery/job.ts";
import type { AlertKind, AlertStatus } from "../../actors/alert/event.ts";
import { incidentNamed, nameOfIncident } from "../../actors/alert/ids.ts";
import {
  decodeIncident,
  INCIDENT_KIND,
  LABEL_OPENED,
  statusLabel,
} from "../../actors/alert/incident/codec.ts";
import type { IncidentMessage, IncidentReply } from "../../actors/alert/incident/messages.ts";
import type { IncidentState } from "../../actors/alert/incident/state.ts";
import type { AlertNotification } from "../../actors/alert/notification.ts";
import type { ErrorReport } from "../../actors/job/attempt/error.ts";
import { decodeJob, draftOfJob } from "../../actors/job/codec.ts";
import type { JobState, JobStateName } from "../../actors/job/state.ts";
import { type Unanswered, unanswered } from "../../runtime/actor/unanswered.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { errorsOf, type FailedDelivery, lastErrorOf } from "./delivery_errors.ts";
import type { AlertSettingsService } from "./settings_service.ts";

/** How long a test waits for its delivery, ms, and how often it looks. */
const TEST_WAITS_MS = 20_000;
const TEST_LOOKS_EVERY_MS = 100;

/** An incident, as committed. */
export interface IncidentRecord {
  /** The name that users know it by. */
  readonly id: string;
  readonly incident: IncidentState;
  /** The errors of failed deliveries, by job id. */
  readonly errors: ReadonlyMap<string, string>;
}

/** A page of a list. */
export interface IncidentPage {
  readonly records: readonly IncidentRecord[];
  readonly cursor: string | null;
}

/** What became of a request to one incident. */
export type IncidentOutcome =
  | { readonly kind: "done"; readonly record: IncidentRecord }
  | Unanswered;

/** What became of a test of a channel. */
export type ChannelTest =
  | { readonly kind: "no-such-channel"; readonly channels: readonly string[] }
  /** `state`: that of the job that tells the channel, when it ended or was waited for long enough. */
  | {
    readonly kind: "tried";
    readonly jobId: string;
    readonly state: JobStateName;
    readonly error: ErrorReport | null;
  };

/** What the service needs of the node. */
export interface AlertServiceDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "read" | "readAll" | "find">;
  readonly clock: Clock;
  readonly ids: { next(nowMs: number): ActorId };
  readonly node: string;
  /** The installation's name, once it is known. */
  readonly installation: () => string | undefined;
  readonly settings: AlertSettingsService;
  readonly raised: () => ReadonlyMap<AlertKind, number>;
  /** Called when the silence of an incident may have changed. */
  readonly silenced: () => void;
}

/** The public members alone, so that programs that embed a node can substitute their own. */
export type AlertService = Pick<Alerts, keyof Alerts>;

/** The node's alerts. Methods that reach the store reject with `Fault`. */
export class Alerts {
  constructor(private readonly deps: AlertServiceDeps) {}

  /** Rules, channels and silenced failures. */
  get settings(): AlertSettingsService {
    return this.deps.settings;
  }

  /** Incidents that are or were open, the latest made first; `status`: only those. */
  async list(
    { status, limit, cursor }: {
      readonly status?: AlertStatus;
      readonly limit: number;
      readonly cursor?: string;
    },
  ): Promise<IncidentPage> {
    const page = await this.deps.system.find({
      kind: INCIDENT_KIND,
      labels: [LABEL_OPENED, ...(status === undefined ? [] : [statusLabel(status)])],
      order: "newest",
      limit,
      ...(cursor !== undefined && { cursor }),
    });
    return { records: await this.#records(page.snapshots), cursor: page.cursor };
  }

  async get(id: string): Promise<IncidentRecord | undefined> {
    const actor = incidentNamed(id);
    const snapshot = actor && await this.deps.system.read(actor);
    return snapshot?.kind === INCIDENT_KIND ? await this.#record(snapshot) : undefined;
  }

  /** Nothing is told of it until then (ms), but that it is over; null: no longer silent. */
  silence(id: string, untilMs: number | null, note: string | null): Promise<IncidentOutcome> {
    return this.#ask(id, { kind: "silence", untilMs, note }).finally(this.deps.silenced);
  }

  /** Says that it is over, for whoever waits to hear that; of one that is over nothing changes. */
  close(id: string, note: string | null): Promise<IncidentOutcome> {
    return this.#ask(id, { kind: "close", note });
  }

  async #ask(id: string, message: IncidentMessage): Promise<IncidentOutcome> {
    const actor = incidentNamed(id);
    if (actor === undefined) return { kind: "missing" };
    const ref = this.deps.system.ref<IncidentMessage, IncidentReply>(INCIDENT_KIND, actor);
    const outcome = await ref.ask(message);
    if (outcome.kind !== "replied") return unanswered(outcome);
    return { kind: "done", record: await this.#record(outcome.snapshot) };
  }

  async #record(snapshot: Snapshot): Promise<IncidentRecord> {
    return (await this.#records([snapshot]))[0]!;
  }

  async #records(snapshots: readonly Snapshot[]): Promise<readonly IncidentRecord[]> {
    const found = snapshots.map((one) => ({
      id: nameOfIncident(one.id),
      incident: decodeIncident(one),
    }));
    const jobIds = found.flatMap(({ incident }) => Object.values(incident.channels))
      .flatMap(({ job, failedJobId }) => job?.id ?? failedJobId ?? []);
    const errors = await errorsOf(jobIds, this.deps.system);
    return found.map((one) => ({ ...one, errors }));
  }

  /** The error of the channel's latest delivery or test; null if that succeeded. */
  lastError(channel: string): Promise<FailedDelivery | null> {
    return lastErrorOf(channel, this.deps.system);
  }

  /** Tells a channel something, by a job as any alert, and waits for it. */
  async test(channel: string): Promise<ChannelTest> {
    const { settings, clock, ids, system } = this.deps;
    const channels = Object.keys(settings.channels());
    if (!channels.includes(channel)) return { kind: "no-such-channel", channels };
    const nowMs = clock.wallMs();
    const id = ids.next(nowMs);
    const notice = this.#testNotice(id, nowMs);
    const tell = (said: AlertNotification, as: ActorId) =>
      system.create(draftOfJob(deliveryJob({ channel, notice: said }, { nowMs }), {
        id: as,
        nowMs,
      }));
    await tell(notice, id);
    const job = await this.#ended(id);
    // Or a pager would go on ringing.
    if (job?.state === "completed") {
      await tell({ ...notice, status: "resolved", resolvedAtMs: nowMs }, ids.next(nowMs));
    }
    return { kind: "tried", jobId: id, state: job?.state ?? "pending", error: job?.error ?? null };
  }

  /** Events by kind that this node took on since its start. */
  raised(): ReadonlyMap<AlertKind, number> {
    return this.deps.raised();
  }

  /** An incident that never was. */
  #testNotice(id: string, nowMs: number): AlertNotification {
    const sample = {
      subject: this.deps.node,
      message: `node ${this.deps.node} can reach this channel`,
      atMs: nowMs,
    };
    const installation = this.deps.installation();
    return {
      ...(installation !== undefined && { installation }),
      incident: `test-${id}`,
      episode: 1,
      status: "firing",
      kind: "job.failed",
      rule: "test",
      labels: { node: this.deps.node },
      count: 1,
      subjects: [this.deps.node],
      open: 1,
      first: sample,
      last: sample,
      openedAtMs: nowMs,
      resolvedAtMs: null,
      test: true,
    };
  }

  async #ended(id: ActorId): Promise<JobState | undefined> {
    const { clock, system } = this.deps;
    const untilMs = clock.monotonicMs() + TEST_WAITS_MS;
    for (;;) {
      const snapshot = await system.read(id);
      const job = snapshot && decodeJob(snapshot);
      if (job?.finishedAtMs != null || clock.monotonicMs() >= untilMs) return job;
      await delay(TEST_LOOKS_EVERY_MS, { clock });
    }
  }
}

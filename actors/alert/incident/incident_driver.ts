/**
 * IncidentDriver: finds out for incidents which jobs that tell their channels are over, and how they ended,
 * and rechecks the subjects of lasting incidents.
 *
 * Intuition: such a job says itself that it is over; after a crash between its end and that the incident asks of its own
 * accord. Nothing is remembered here: an incident that gets no answer asks again.
 * @module
 */
import { fallBackTo } from "../../../runtime/caught_bug.ts";
import type { Clock } from "../../../runtime/clock.ts";
import { type ActorId, actorId } from "../../../runtime/ids.ts";
import type { Snapshot } from "../../../runtime/snapshot.ts";
import { decodeJob, isOver, parseTally } from "../../job/codec.ts";
import { keyIn } from "../delivery/routing_keys.ts";
import type { AlertEvent } from "../event.ts";
import type { ObservedMember } from "../monitor/node_monitor.ts";
import type { IncidentEffect, IncidentMessage, JobEnds } from "./messages.ts";
import { RECHECKS } from "./recheck_driver.ts";

/** What the driver needs of its node. */
export interface IncidentDriverOptions {
  readonly clock: Pick<Clock, "wallMs">;
  readonly members: () => readonly ObservedMember[];
  /** The committed snapshots of some actors. */
  readonly read: (ids: readonly ActorId[]) => Promise<readonly (Snapshot | undefined)[]>;
  readonly send: (incident: ActorId, message: IncidentMessage) => void;
}

/** Looks after the jobs that tell incidents' channels. */
export class IncidentDriver {
  constructor(private readonly options: IncidentDriverOptions) {}

  /** Performs what an incident asked for (actor.B2). */
  perform(effect: IncidentEffect, { id }: Pick<Snapshot, "id">): void {
    if (effect.kind === "recheck") return void this.#recheck(effect, id);
    const { jobIds } = effect;
    this.options.read(jobIds.map(actorId)).then((snapshots) => {
      const over = jobIds.filter((_, at) => isOver(snapshots[at]));
      if (over.length > 0) this.options.send(id, { kind: "looked", over, ...endsOf(snapshots) });
    }, () => {});
  }

  /** A subject that can't be read now stays open until the next check. */
  async #recheck(
    { alert: kind, subjects, sinceMs }: IncidentEffect & { kind: "recheck" },
    incident: ActorId,
  ): Promise<void> {
    const { clock, members, read, send } = this.options;
    const nowMs = clock.wallMs();
    const context = {
      read: async (id: ActorId) => (await read([id]))[0],
      members: members(),
      sinceMs,
      nowMs,
    };
    const events: AlertEvent[] = [];
    for (const subject of subjects) {
      const ending = await RECHECKS[kind]?.(subject, context).catch(fallBackTo(null));
      if (!ending) continue;
      const id = `recheck/${subject}/${nowMs}`;
      events.push({ id, kind, status: "resolved", subject, labels: {}, atMs: nowMs, ...ending });
    }
    if (events.length > 0) send(incident, { kind: "events", events });
  }
}

function endsOf(jobs: readonly (Snapshot | undefined)[]): JobEnds {
  const known = jobs.filter((job) => job !== undefined);
  const failed = known.filter(({ index }) => parseTally(index.tally)?.state === "failed");
  const keys = known.flatMap((job) => {
    const key = keyOf(job);
    return key === undefined ? [] : [[job.id, key]];
  });
  return { failed: failed.map(({ id }) => id), keys: Object.fromEntries(keys) };
}

/** The key under which the job has told its receiver. */
function keyOf(job: Snapshot): string | undefined {
  try {
    return keyIn(decodeJob(job).result);
  } catch {
    return undefined;
  }
}

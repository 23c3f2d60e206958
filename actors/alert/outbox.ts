/**
 * Outbox of alerts: events on their way to the incidents that they belong to, which live in other shards.
 *
 * Invariant: alert.RP1. Every event reaches each incident that it concerns at least once, whichever nodes fail
 * meanwhile (outbox.OB2); incidents know what they were told already.
 * Not here: which incidents (alert_driver.ts).
 * @module
 */
import type { ReducerContext } from "../../runtime/actor/behaviour.ts";
import type { Draft } from "../../runtime/snapshot.ts";
import { withFields } from "../../runtime/unreadable.ts";
import { draftOfEntry, type Outbox } from "../outbox/outbox.ts";
import { AT_ONCE } from "../outbox/timing.ts";
import type { AlertEvent } from "./event.ts";
import { alertOutboxId } from "./ids.ts";

/** How events on their way are stored. */
export const ALERT_OUTBOX: Outbox = {
  kind: "report",
  title: "a report",
  timing: AT_ONCE,
  check: (events) =>
    (events as AlertEvent[]).forEach((event) =>
      withFields(event, { kind: "string", labels: "object" })
    ),
};

/** What an actor's transition carries that `events` tell of. */
export function draftOfAlertEvents(
  events: readonly AlertEvent[],
  { id, nextVersion, nowMs }: Pick<ReducerContext, "id" | "nextVersion" | "nowMs">,
): Omit<Draft, "shard"> {
  const reportId = alertOutboxId(id, nextVersion);
  return draftOfEntry(ALERT_OUTBOX, { id: reportId, content: events, nowMs });
}

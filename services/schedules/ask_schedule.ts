/**
 * AskSchedule: a command to a schedule, which may first have to know which of its jobs are over.
 * @module
 */
import { hasStartedFor } from "../../actors/job/ownership.ts";
import { decodeSchedule, SCHEDULE_KIND, scheduleAsMaker } from "../../actors/schedule/codec.ts";
import { scheduleActorId } from "../../actors/schedule/ids.ts";
import type { ScheduleCommand, ScheduleReply } from "../../actors/schedule/messages.ts";
import { isRunOver } from "../../actors/schedule/run/ends_driver.ts";
import type { AskOutcome } from "../../runtime/actor/behaviour.ts";
import { invariant } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** What a schedule answers in the end. */
export type CommandReply = Exclude<ScheduleReply, { kind: "look-first" }>;

/** Asks the schedule `id`, and once more when it wants its jobs looked at first. Rejects with a `Fault` of that look, or of a full store. */
export async function askSchedule(
  system: Pick<ActorSystem, "ref" | "readAll">,
  id: string,
  command: ScheduleCommand,
): Promise<AskOutcome<CommandReply>> {
  const ref = system.ref<ScheduleCommand, ScheduleReply>(SCHEDULE_KIND, scheduleActorId(id));
  const needsRoom = command.kind === "trigger" || command.kind === "backfill";
  const first = await ref.ask(command, { needsRoom });
  if (first.kind !== "replied") return first;
  if (first.reply.kind !== "look-first") return { ...first, reply: first.reply };
  const over = await runsOver(system, first.snapshot, first.reply);
  const second = await ref.ask({ ...command, over }, { needsRoom });
  if (second.kind !== "replied") return second;
  invariant(second.reply.kind !== "look-first", `${id} was told, and asks again`);
  return { ...second, reply: second.reply };
}

/** Those of a schedule's runs that are no longer open (schedule.H3). Rejects with `Fault`. */
async function runsOver(
  system: Pick<ActorSystem, "readAll">,
  schedule: Snapshot,
  { jobIds: runIds, nowMs }: ScheduleReply & { kind: "look-first" },
): Promise<string[]> {
  const runs = runIds.length === 0 ? [] : await system.readAll(runIds.map(actorId));
  const whose = scheduleAsMaker(schedule);
  const startSuffices = decodeSchedule(schedule).spec.overlap === "skip-unstarted";
  const areOver = await Promise.all(
    runs.map((run) => isRunOver(run, whose, { readAll: (ids) => system.readAll(ids), nowMs })),
  );
  return runIds.filter((_, at) => areOver[at] || startSuffices && hasStartedFor(runs[at], whose));
}

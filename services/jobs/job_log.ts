/**
 * JobLog: a line of the node's own in a job's log, about a change that is stored already.
 * @module
 */
import { LOG_STREAM } from "../../actors/job/state.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { Clock } from "../../runtime/clock.ts";
import { actorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

interface JobLogDeps {
  readonly system: Pick<ActorSystem, "append">;
  readonly clock: Pick<Clock, "wallMs">;
}

/** Never rejects: a failure only loses the line. */
export async function logInJob(
  { system, clock }: JobLogDeps,
  id: string,
  text: string,
): Promise<void> {
  const lines = [`${new Date(clock.wallMs()).toISOString()} ${text}`];
  await system.append({ id: actorId(id), stream: LOG_STREAM, lines }).catch(reportIfBug);
}

/**
 * Held: jobs whose stored steps break a rule of replays.
 * @module
 */
import { REPLAY_MISMATCH } from "../../../actors/job/attempt/error.ts";
import { ask } from "../../scenarios/mixed_traffic.ts";
import { type Client, FINAL_STATES, type JobView } from "../../support/client.ts";

export function isHeld({ error, state }: JobView): boolean {
  return error?.name === REPLAY_MISMATCH && !FINAL_STATES.has(state) && state !== "pending" &&
    state !== "running";
}

export function untilEndedOrHeld(client: Client, id: string): Promise<JobView> {
  return client.until(id, (job) => FINAL_STATES.has(job.state) || isHeld(job), {
    what: "ends or is held",
  });
}

/** Tries the job again, and accepts one change if it is still held. Returns it as it then ends or is held. */
export async function finishHeld(client: Client, id: string): Promise<JobView> {
  // Refused if the job's own next try has come first.
  await client.send(`/job/${id}/retry`);
  if (isHeld(await untilEndedOrHeld(client, id))) {
    await ask(client, `POST /job/${id}/retry`, { acceptChange: true });
  }
  return await untilEndedOrHeld(client, id);
}

/**
 * LeftoversDriver: delivers the outbox entry of a job that may leave records behind (job.LO1).
 *
 * Intuition: a deadline or a key ends by itself when it finds its job missing, so it is only asked to look earlier. That
 * does no harm if a new job has taken the id.
 * @module
 */
import type { AskOutcome } from "../../runtime/actor/behaviour.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { jobOfDeadline } from "../deadline/ids.ts";
import {
  type DeadlineMessage,
  DEADLINES,
  labelOfDeadlines,
  LOOK_AGAIN_MS,
} from "../deadline/looks.ts";
import { UNIQUE_KEY_KIND, uniqueKeyId, type UniqueKeyMessage } from "../unique/behaviour.ts";
import { sharedKeyHash } from "../unique/names_driver.ts";
import { nameOfLine } from "./collect/variant_driver.ts";
import type { Leftovers } from "./waits/outbox.ts";

type System = Pick<ActorSystem, "find" | "ref">;

/** Rejects with a `Fault` if it has to be repeated. */
export async function endLeftovers(system: System, job: Leftovers): Promise<void> {
  await askKey(system, job);
  if (job.hasDeadlines) await askDeadlines(system, job.id);
}

async function askKey(system: System, { id, key }: Leftovers): Promise<void> {
  if (key === undefined) return;
  const name = "hash" in key
    ? nameOfLine(key)
    : sharedKeyHash({ mode: "unique", key: key.uniqueKey });
  await system.ref<UniqueKeyMessage, unknown>(UNIQUE_KEY_KIND, uniqueKeyId(name))
    .ask({ kind: "wake", later: { jobId: id, afterMs: key.afterMs } }).then(mustBeHeard);
}

async function askDeadlines(system: System, jobId: ActorId): Promise<void> {
  let cursor: string | null | undefined;
  while (cursor !== null) {
    const page = await system.find({
      kind: DEADLINES.kind,
      labels: [labelOfDeadlines(jobId)],
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
      ...(cursor && { cursor }),
    });
    const own = page.snapshots.filter(({ id }) => jobOfDeadline(id) === jobId);
    await Promise.all(own.map(({ id }) =>
      system.ref<DeadlineMessage, never>(DEADLINES.kind, id)
        .ask({ kind: "wake", afterMs: LOOK_AGAIN_MS }).then(mustBeHeard)
    ));
    cursor = page.cursor;
  }
}

/** A record that can't be read would never answer. */
function mustBeHeard(outcome: AskOutcome<unknown>): void {
  const { kind } = outcome;
  if (kind === "replied" || kind === "missing" || kind === "crashed" && outcome.unreadable) return;
  const message = `could not reach a deadline or the key of a job: ${kind}`;
  throw new Fault("job.purge", "unavailable", { message });
}

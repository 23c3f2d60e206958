/**
 * Leftovers: lets the far deadlines and the keys of purged jobs end soon, instead of at the times that they wait for.
 *
 * Intuition: such a record ends by itself when it finds its job missing, so it is only asked to look earlier. That does no
 * harm if a new job has taken the id. If the request is lost, the record stays until its own time.
 * Not here: receipts (submit/receipts.ts).
 * @module
 */
import { DEADLINES, farLabelOf, jobOfDeadline } from "../../actors/deadline/behaviour.ts";
import type { OutboxMessage } from "../../actors/outbox/outbox.ts";
import {
  UNIQUE_KEY_KIND,
  uniqueKeyId,
  type UniqueKeyMessage,
} from "../../actors/unique/behaviour.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { ActorId } from "../../runtime/ids.ts";
import { FIND_ANY_MAX, FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { mapConcurrently } from "./concurrently.ts";

/** By then the job's row is swept, and a program that submits the id again has done so, ms. */
const LOOK_AFTER_MS = 60_000;
const NAMED_AFTER_KEY = /^([udt][\w-]{43})@/;

type System = Pick<ActorSystem, "find" | "ref">;

export interface PurgedJob {
  readonly id: ActorId;
  readonly uniqueKey?: string | undefined;
}

/** Never rejects. */
export async function endLeftovers(system: System, jobs: readonly PurgedJob[]): Promise<void> {
  const endAll = async () => {
    await mapConcurrently(jobs, (job) => askKey(system, job));
    for (let at = 0; at < jobs.length; at += FIND_ANY_MAX) {
      await askDeadlines(system, jobs.slice(at, at + FIND_ANY_MAX).map(({ id }) => id));
    }
  };
  await endAll().catch(reportIfBug);
}

async function askKey(system: System, { id, uniqueKey }: PurgedJob): Promise<void> {
  const hash = uniqueKey === undefined
    ? NAMED_AFTER_KEY.exec(id)?.[1]
    : sharedKeyHash({ mode: "unique", key: uniqueKey });
  if (hash === undefined) return;
  await system.ref<UniqueKeyMessage, unknown>(UNIQUE_KEY_KIND, uniqueKeyId(hash))
    .ask({ kind: "wake", later: { jobId: id, afterMs: LOOK_AFTER_MS } });
}

async function askDeadlines(system: System, jobIds: readonly ActorId[]): Promise<void> {
  const anyOf = [...new Set(jobIds.map(farLabelOf))];
  let cursor: string | null | undefined;
  while (cursor !== null) {
    const page = await system.find({
      kind: DEADLINES.kind,
      labels: [],
      anyOf,
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
      ...(cursor && { cursor }),
    });
    await mapConcurrently(
      page.snapshots.filter(({ id }) => jobIds.includes(jobOfDeadline(id))),
      ({ id }) =>
        system.ref<OutboxMessage, never>(DEADLINES.kind, id)
          .ask({ kind: "wake", afterMs: LOOK_AFTER_MS }),
    );
    cursor = page.cursor;
  }
}

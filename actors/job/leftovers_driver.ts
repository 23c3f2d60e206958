/**
 * LeftoversDriver: delivers the outbox entry of a purged job (job.LO1).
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
import { DEADLINES, farLabelOf, jobOfDeadline } from "../deadline/behaviour.ts";
import type { OutboxMessage } from "../outbox/outbox.ts";
import { UNIQUE_KEY_KIND, uniqueKeyId, type UniqueKeyMessage } from "../unique/behaviour.ts";
import { sharedKeyHash } from "../unique/names_driver.ts";
import { keyHashIn } from "./leftovers.ts";
import type { PurgedJob } from "./waits/outbox.ts";

/** By then a program that submits the id again has done so, ms. */
const LOOK_AFTER_MS = 60_000;

type System = Pick<ActorSystem, "find" | "ref">;

/** Rejects with a `Fault` if it has to be repeated. */
export async function endLeftovers(system: System, job: PurgedJob): Promise<void> {
  await askKey(system, job);
  if (job.hasDeadlines) await askDeadlines(system, job.id);
}

async function askKey(system: System, { id, uniqueKey }: PurgedJob): Promise<void> {
  const hash = uniqueKey === undefined
    ? keyHashIn(id)
    : sharedKeyHash({ mode: "unique", key: uniqueKey });
  if (hash === undefined) return;
  await system.ref<UniqueKeyMessage, unknown>(UNIQUE_KEY_KIND, uniqueKeyId(hash))
    .ask({ kind: "wake", later: { jobId: id, afterMs: LOOK_AFTER_MS } }).then(mustBeHeard);
}

async function askDeadlines(system: System, jobId: ActorId): Promise<void> {
  let cursor: string | null | undefined;
  while (cursor !== null) {
    const page = await system.find({
      kind: DEADLINES.kind,
      labels: [farLabelOf(jobId)],
      order: "oldest",
      limit: FIND_LIMIT_MAX,
      indexOnly: true,
      ...(cursor && { cursor }),
    });
    const own = page.snapshots.filter(({ id }) => jobOfDeadline(id) === jobId);
    await Promise.all(own.map(({ id }) =>
      system.ref<OutboxMessage, never>(DEADLINES.kind, id)
        .ask({ kind: "wake", afterMs: LOOK_AFTER_MS }).then(mustBeHeard)
    ));
    cursor = page.cursor;
  }
}

/** A record that can't be read would never answer. */
function mustBeHeard(outcome: AskOutcome<unknown>): void {
  const { kind } = outcome;
  if (kind === "replied" || kind === "missing" || kind === "crashed" && outcome.unreadable) return;
  const message = `could not reach a deadline or the key of a purged job: ${kind}`;
  throw new Fault("job.purge", "unavailable", { message });
}

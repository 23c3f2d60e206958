/**
 * NameHolder: what a submission would meet under its name, found without submitting it.
 * @module
 */
import { isItem } from "../../../actors/job/collect/list.ts";
import {
  decodeReceipt,
  listKeyHash,
  receiptId,
} from "../../../actors/job/collect/receipts_driver.ts";
import { isActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";
import type { JobReader } from "../job_reader.ts";
import { recordOf } from "../record.ts";
import type { NameHolder, Submission } from "../service.ts";
import { whyClaimed, whyOfKeys } from "./claimed_ids.ts";
import { idOf, isSameItem } from "./collector.ts";

type Deps = Parameters<typeof recordOf>[1] & {
  readonly system: Pick<ActorSystem, "read">;
  readonly reader: JobReader;
};

/** As `JobService.findHolder`. */
export async function findHolder(
  deps: Deps,
  submission: Submission,
): Promise<NameHolder | undefined> {
  const { spec, naming } = submission;
  if (isItem(spec)) {
    const id = idOf(naming);
    const stored = id && await deps.system.read(receiptId(listKeyHash(spec), id));
    if (!stored) return undefined;
    return { kind: "item", isSame: isSameItem(submission, decodeReceipt(stored)) };
  }
  const id = naming.kind === "own" || naming.kind === "gated" ? naming.id : undefined;
  if (id === undefined || !isActorId(id)) return undefined;
  const why = whyOfKeys(id, spec.namespaces) ?? await whyClaimed(deps.system, id, spec.namespaces);
  if (why !== null) return { kind: "others", why };
  const stored = await deps.reader.read(id);
  // A job that is past its retention gives up its id (free_id.ts).
  if (stored === undefined || (stored.index.expireAtMs ?? Infinity) <= deps.nowMs) return undefined;
  const record = recordOf(stored, deps);
  return record && { kind: "job", record };
}

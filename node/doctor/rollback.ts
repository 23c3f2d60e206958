/**
 * Rollback: finds the records in a store that the previous release would refuse or misread.
 * @module
 */
import { STORED_KINDS } from "../../actors/features.ts";
import { error, type Findings, ok } from "../../runtime/finding.ts";
import type { Store } from "../../runtime/store/port.ts";
import { faultOf } from "../../runtime/unreadable.ts";
import { PREVIOUS_RELEASE } from "../../runtime/version_order.ts";
import { type Feature, FEATURES } from "../../services/versions/features.ts";
import { everyActor } from "./every_actor.ts";

const IDS_SHOWN = 5;

/** Reads all records of the kinds that `features` are stored in. The store must exist. */
export async function* checkRollback(
  store: Store,
  features: readonly Feature[] = Object.values(FEATURES),
): Findings {
  let isPossible = true;
  for (const { title, stored } of features) {
    if (stored === undefined) continue;
    const shown: string[] = [];
    let count = 0;
    for await (const snapshot of everyActor(store, stored.kind)) {
      // What can't be read is named by another check.
      if (faultOf(STORED_KINDS, snapshot) !== null || !stored.preventsRollback(snapshot)) continue;
      if (++count <= IDS_SHOWN) shown.push(snapshot.id);
    }
    if (count === 0) continue;
    isPossible = false;
    const problem = `${PREVIOUS_RELEASE} does not support ${title}`;
    yield error("rollback", `${problem}; ${stored.advice} (${count}): ${shown.join(", ")}`);
  }
  if (isPossible) yield ok("rollback", `nothing stored prevents a rollback to ${PREVIOUS_RELEASE}`);
}

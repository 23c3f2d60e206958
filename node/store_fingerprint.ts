/**
 * StoreFingerprint: a digest that all nodes of one store share, by which a client notices addresses of different clusters.
 *
 * Intuition: a store has no name, but it has the mark that its first node writes for a shard (reindex_marks.ts). Later
 * owners renew that mark, and leave its time of creation as it is. Two stores hardly get theirs in the same millisecond.
 * @module
 */
import { ALERT_ID_PREFIX, INSTALLATION_KIND } from "../actors/alert/ids.ts";
import { delay } from "../runtime/async.ts";
import { sha256 } from "../runtime/builtin_module_driver.ts";
import { reportIfBug } from "../runtime/caught_bug.ts";
import type { Clock } from "../runtime/clock.ts";
import { actorId } from "../runtime/ids.ts";
import type { Store } from "../runtime/store/port.ts";
import type { MarkNames } from "../runtime/system/reindex_marks.ts";

export const REINDEX_MARKS: MarkNames = {
  kind: INSTALLATION_KIND,
  idPrefix: `${ALERT_ID_PREFIX}reindexed-`,
};

/** The pause between two looks for the mark doubles from the first to the second, ms. */
const [PAUSE_MIN_MS, PAUSE_MAX_MS] = [20, 10_000];

/** Reads it in the background. The returned function gives undefined until the store has the mark. */
export function watchStoreFingerprint(
  { store, clock }: { readonly store: Pick<Store, "load">; readonly clock: Clock },
): () => string | undefined {
  let fingerprint: string | undefined;
  const read = async () => {
    for (let ms = PAUSE_MIN_MS;; ms = Math.min(2 * ms, PAUSE_MAX_MS)) {
      const found = await store.load([actorId(`${REINDEX_MARKS.idPrefix}0`)]).catch(reportIfBug);
      const mark = found?.[0];
      if (mark !== undefined) return sha256(`store ${mark.createdAtMs}`).slice(0, 16);
      await delay(ms, { clock });
    }
  };
  void read().then((digest) => fingerprint = digest);
  return () => fingerprint;
}

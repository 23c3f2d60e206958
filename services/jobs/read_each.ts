/**
 * ReadEach: reads many actors whole, a few at a time, so that large ones are never all in memory together.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** Jobs of one read: 16 MiB if they have the largest payloads and results. */
const READ_IDS_MAX = 32;

/** Those of `ids` that exist, in their order. Rejects with `Fault`. */
export async function* readEach(
  system: Pick<ActorSystem, "readAll">,
  ids: readonly ActorId[],
): AsyncGenerator<Snapshot> {
  for (let at = 0; at < ids.length; at += READ_IDS_MAX) {
    const read = await system.readAll(ids.slice(at, at + READ_IDS_MAX));
    yield* read.filter((one) => one !== undefined);
  }
}

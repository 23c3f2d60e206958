/**
 * ReadEach: reads many actors whole, a few at a time, so that large ones are never all in memory together.
 * @module
 */
import type { ActorId } from "../../runtime/ids.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ReadOptions } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ReadPace } from "../../runtime/memory/read_pace.ts";

/** Jobs of one read, if they are small. */
const READ_IDS_MAX = 32;

/** Those of `ids` that exist, in their order. Rejects with `Fault`. */
export async function* readEach(
  system: Pick<ActorSystem, "readAll">,
  ids: readonly ActorId[],
  options?: ReadOptions,
): AsyncGenerator<Snapshot> {
  const pace = new ReadPace(READ_IDS_MAX);
  for (let at = 0; at < ids.length;) {
    const read = await system.readAll(ids.slice(at, at += pace.count), options);
    pace.loaded(read);
    yield* read.filter((one) => one !== undefined);
  }
}

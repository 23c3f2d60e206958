/**
 * RecordService: deletes stored records that can't be read, of any kind.
 * @module
 */
import { isActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";

/** Methods reject with `Fault` when the store is out of reach. */
export interface RecordService {
  /** A record that can be read is left alone. */
  deleteUnreadable(id: string): Promise<"deleted" | "readable" | "missing">;
}

/** `refresh` gets the deleted record's id, and reads this node's caches again; other nodes do so by themselves within seconds. */
export function createRecordService(
  system: Pick<ActorSystem, "repair">,
  refresh: (id: string) => Promise<unknown>,
): RecordService {
  return {
    async deleteUnreadable(id) {
      const outcome = isActorId(id) ? await system.repair(id) : "missing";
      if (typeof outcome === "string") return outcome;
      await refresh(id);
      return "deleted";
    },
  };
}

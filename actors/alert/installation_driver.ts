/**
 * Installation: the name by which receivers tell this installation's incidents from those of others with the same rules.
 *
 * Intuition: it is made once in a store's life, and lies there like an actor that never wakes: whichever node comes
 * first makes it, and all read the same.
 * @module
 */
import { Fault } from "../../runtime/fault.ts";
import { actorId } from "../../runtime/ids.ts";
import { passiveIndexing } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ALERT_ID_PREFIX, INSTALLATION_KIND } from "./ids.ts";

const ID = actorId(`${ALERT_ID_PREFIX}installation`);

/** The installation's name; `fresh`, 1 to 40 of `a-z0-9`, if it has none yet. Rejects with a `Fault`. */
export async function installationOf(
  system: Pick<ActorSystem, "create" | "read">,
  { fresh, nowMs }: { readonly fresh: string; readonly nowMs: number },
): Promise<string> {
  const known = await system.read(ID);
  if (known !== undefined) return known.body;
  const index = passiveIndexing(INSTALLATION_KIND);
  const draft = {
    id: ID,
    kind: INSTALLATION_KIND,
    createdAtMs: nowMs,
    head: "",
    body: fresh,
    index,
  };
  const made = await system.create({ ...draft, needsRoom: false });
  if (made.kind === "created") return fresh;
  const other = await system.read(ID);
  if (other !== undefined) return other.body;
  throw new Fault("installation.read", "unavailable", {
    message: "it exists but can't be read",
  });
}

/**
 * Room: whether a record of a submission needs room in the store (store.S9).
 * @module
 */
import type { NewActor } from "../../../runtime/system/actor_system.ts";

/** A full store takes the result if its submission was accepted earlier. `areAccepted`: as in `SubmissionDeps`. */
export function admitted(
  draft: NewActor,
  { areAccepted }: { readonly areAccepted?: true },
): NewActor {
  return areAccepted ? { ...draft, needsRoom: false } : draft;
}

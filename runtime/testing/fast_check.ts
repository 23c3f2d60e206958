/**
 * fast-check with a fixed seed, so that a property has the same cases in every run. `ORRERY_SEED` chooses other ones.
 * @module
 */
import * as fc from "fast-check";

export const SEED = Number(Deno.env.get("ORRERY_SEED") ?? 1);

fc.configureGlobal({ seed: SEED });

export { fc };

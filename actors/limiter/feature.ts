/**
 * The feature of the limits that hold across nodes.
 * @module
 */
import { type Feature, idsEndingIn } from "../feature.ts";
import { decodeLimiter, LIMITER_KIND } from "./codec.ts";
import { LIMITER_ID_SUFFIX } from "./ids.ts";

export const limiterFeature = {
  kinds: { [LIMITER_KIND]: { read: decodeLimiter, busy: true, disposable: true } },
  reservedIds: [idsEndingIn(LIMITER_ID_SUFFIX)],
} satisfies Feature;

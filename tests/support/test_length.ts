/**
 * TestLength: the duration of tests with real clusters.
 *
 * In CI they find errors quickly, on busy machines. With `ORRERY_TESTS=long` they last as long as the documented
 * promises require, and measure these.
 * @module
 */

/** `ORRERY_TESTS=long`: the full figures. */
export const LONG = Deno.env.get("ORRERY_TESTS") === "long";
/** Names of the nodes of most clusters under test. */
export const NODE_NAMES: readonly string[] = ["a", "b", "c"];
/** The load that lasts through a fault of a cluster; see `LoadOptions`. */
export const PACE = LONG ? { paceMs: 80 } : { paceMs: 2_000, bulkJobs: 10 };

/**
 * RequiredKeys: warns in the node's log while the cluster has nodes that ignore a handler's `collect.requireKey`.
 * @module
 */
import type { Log } from "../../runtime/telemetry/log.ts";
import type { VersionRefusal } from "../versions/version_gate.ts";

/** The result gets the names of such handlers whenever they or the nodes have changed. Each is logged once for such a time. */
export function watchForIgnoredKeys(
  log: Log,
): (names: readonly string[], refusal: VersionRefusal | null) => void {
  let logged = new Set<string>();
  return (names, refusal) => {
    if (refusal?.kind !== "older") return logged.clear();
    for (const name of names.filter((one) => !logged.has(one))) {
      log(
        "warn",
        `the handler ${name} declares collect.requireKey, but older nodes still accept its items ` +
          `without a key, and those share one list: ${refusal.message}`,
        { event: "declaration.key-not-required", name },
      );
    }
    logged = new Set(names);
  };
}

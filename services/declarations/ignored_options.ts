/**
 * IgnoredOptions: warns in the node's log while the cluster has nodes that ignore an option which a handler declares.
 * @module
 */
import {
  declaresCancelAfter,
  declaresRequireKey,
  type DefaultOptions,
} from "../../actors/job/default_options.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { FeatureName } from "../versions/features.ts";
import type { VersionGate } from "../versions/version_gate.ts";
import type { Declarations } from "./declarations.ts";

interface IgnoredOption {
  readonly feature: FeatureName;
  readonly isIn: (options: DefaultOptions | undefined) => boolean;
  readonly problem: string;
  readonly fields: { readonly event: string };
}

const IGNORED: readonly IgnoredOption[] = [{
  feature: "require-key",
  isIn: declaresRequireKey,
  problem: "collect.requireKey, but older nodes still accept its items without a key, and those " +
    "share one list",
  fields: { event: "declaration.key-not-required" },
}, {
  feature: "cancel-after",
  isIn: declaresCancelAfter,
  problem: "sla.cancelAfter, but older nodes give its jobs no such deadline, and the others " +
    "refuse them",
  fields: { event: "declaration.deadline-ignored" },
}];

/** The result is called whenever the handlers or the nodes have changed. Each handler is logged once for such a time. */
export function watchForIgnoredOptions(
  log: Log,
  refusalOf: VersionGate["refusal"],
): (declarations: Pick<Declarations, "handlersWith">) => void {
  const logged = new Map<FeatureName, readonly string[]>();
  return (declarations) => {
    for (const { feature, isIn, problem, fields } of IGNORED) {
      const refusal = refusalOf(feature);
      const names = refusal?.kind === "older" ? declarations.handlersWith(isIn) : [];
      for (const name of names.filter((one) => !logged.get(feature)?.includes(one))) {
        const message = `the handler ${name} declares ${problem}: ${refusal?.message}`;
        log("warn", message, { ...fields, name });
      }
      logged.set(feature, names);
    }
  };
}

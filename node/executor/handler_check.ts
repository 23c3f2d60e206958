/**
 * HandlerCheck: what a node has against a handler of its folder. One that came too early is checked again after the upgrade.
 * @module
 */
import type { CheckHandler } from "../../executor/options.ts";
import { declarationProblems } from "../../gateway/schedules/declared_schedule.ts";
import type { Clock } from "../../runtime/clock.ts";
import { whyTooEarly } from "../../services/versions/handler_options.ts";
import type { VersionGate } from "../../services/versions/version_gate.ts";

const LOOK_EVERY_MS = 250;

export function handlerCheckOf(versions: VersionGate, clock: Pick<Clock, "after">): CheckHandler {
  let isWaiting = false;
  function afterUpgrade(act: () => void): void {
    isWaiting = !versions.allows("handlerOptions");
    if (isWaiting) clock.after(LOOK_EVERY_MS, () => afterUpgrade(act));
    else act();
  }
  return (handler, checkAgain) => {
    const early = whyTooEarly(handler, (feature) => versions.allows(feature));
    if (early !== undefined && !isWaiting) afterUpgrade(checkAgain);
    return [...declarationProblems(handler), ...early === undefined ? [] : [early]];
  };
}

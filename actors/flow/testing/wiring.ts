/**
 * Wiring: what a node gives its flows, for tests that are about something else.
 * @module
 */
import { PLAIN_SETTINGS } from "../../job/testing/wiring.ts";
import { flowBehaviour } from "../behaviour.ts";

/** Flows on a node without alerts. */
export const plainFlowBehaviour = flowBehaviour(() => [], {
  settings: PLAIN_SETTINGS,
  mayAwaitSchedule: () => true,
});

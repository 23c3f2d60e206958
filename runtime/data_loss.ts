/**
 * Data loss: how a store refuses a server whose settings would lose accepted jobs without any fault of its machine.
 *
 * A running store then takes no new work, just as a full one (store.S9), so that what it has accepted can still end.
 * @module
 */
import { Fault } from "./fault.ts";
import { reasonOf } from "./finding.ts";

/** Tells the fault from that of a full store. Unlike a class, it reaches other nodes. */
const OP = "store.safety";

/** `risk` says what can be lost, and the cure. */
export function withWaiver(risk: string): string {
  return `${risk}. Or, to accept the loss, set store.acceptDataLoss to true`;
}

/** The fault of a write that needs room: the store has none, or has `risk`, whose text clients may see. */
export function newWorkRefused(risk?: string): Fault {
  return risk === undefined
    ? new Fault("store.apply", "full", { message: "the store has no space left" })
    : new Fault(OP, "full", { message: risk });
}

/** The `risk` that `fault` was made with, if any. */
export function riskOf(fault: Fault): string | undefined {
  return fault.op === OP ? reasonOf(fault) : undefined;
}

/**
 * Faults of calls between the nodes of this process.
 * @module
 */
import { InstanceCalls } from "../../runtime/cluster/instance_calls_driver.ts";

/** Calls to other nodes on this channel don't arrive. */
export function lostCalls(channel: string): Disposable & { count: number } {
  return heldCalls(channel, () => Promise.reject(new Error("lost")));
}

/** Each call to another node on this channel is sent when `hold` resolves. */
export function heldCalls(
  channel: string,
  hold: (to: string) => Promise<unknown>,
): Disposable & { count: number } {
  const { prototype, prototype: { ask } } = InstanceCalls;
  const held = { count: 0, [Symbol.dispose]: () => void (prototype.ask = ask) };
  prototype.ask = function (...args) {
    if (args[1] !== channel) return ask.apply(this, args);
    held.count++;
    return hold(args[0]).then(() => ask.apply(this, args));
  };
  return held;
}

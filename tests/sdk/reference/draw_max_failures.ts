/**
 * Adds a fan-out with `maxFailures` to a program.
 * @module
 */
import type { Random } from "../../../sim/world/random.ts";
import type { Program, Statement } from "./program.ts";

/** The program begins with a fan-out whose items fail so often that it mostly stops early. */
export function withStoppingFanOut(program: Program, random: Random): Program {
  const fault = {
    times: Infinity,
    isPermanent: random.chance(0.5),
    isSelective: random.chance(0.7),
  };
  const fanOut: Statement = {
    op: "each",
    name: "limitedBatch",
    source: random.pick(["list", "cursor"]),
    size: random.int(3, 6),
    concurrency: 1,
    maxFailures: random.pick([1, 1, 2]),
    child: [{ op: "step", name: "deliver", isNamedByItem: false, fault }],
  };
  return { ...program, body: [fanOut, ...program.body] };
}

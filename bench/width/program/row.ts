/**
 * Row: one feature through one interface.
 *
 * @module
 */
import type { Timed } from "../../application/program/cases.ts";
import type { App } from "./app.ts";
import type { Peer } from "./peer.ts";

/** Prepares, and returns the part that is timed. That resolves with its units, or rejects if its work wasn't done. */
type Prepare<Side> = (side: Side, size: number) => Timed | Promise<Timed>;

export interface Row {
  /** Names the unit. `N` stands for the size. */
  readonly name: string;
  /** The usual size, and a large one. A row with one size has nothing that could grow. */
  readonly sizes: readonly [number] | readonly [number, number];
  readonly orrery: Prepare<App>;
  readonly bullmq?: Prepare<Peer>;
}

/** Rows that share a store and a node. */
export interface Group {
  readonly rows: readonly Row[];
  /** Its rows measure what has been stored so far, so the large size must come last. */
  readonly accumulates?: true;
  readonly language?: "python" | "go";
}

export function tenfold(usual: number): [number, number] {
  return [usual, 10 * usual];
}

/**
 * Differences: the tests of a release that today's code may fail. The old result was wrong, or was a refusal that has
 * been lifted. There is no third reason: anything else is a break, and is mended in the product.
 * @module
 */
import type { Release } from "../support/previous_release.ts";

export interface Difference {
  /** Whose tests it applies to. */
  readonly releases: readonly Release[];
  /** A part of the test's name. */
  readonly test: string;
  /** How it fails. Any other failure of that test counts. */
  readonly failure: RegExp;
  readonly reason: `${"wrong" | "lifted"}: ${string}`;
}

export const DIFFERENCES: readonly Difference[] = [];

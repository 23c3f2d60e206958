/**
 * Regressions: the programs that aren't right with this source, but were with a release.
 *
 * All of these runs are calm, so that luck doesn't decide. What goes wrong only when a worker dies is not compared.
 * @module
 */
import type { Release } from "../../support/previous_release.ts";
import { runTrial, type TrialOptions } from "./trial.ts";
import type { Judged } from "./verdict.ts";

export interface Regression extends Judged {
  /** Its runs with the releases that could run it. */
  readonly earlier: readonly (Judged & { readonly release: Release })[];
}

const COMPARED: readonly Release[] = ["0.3.0", "0.4.0"];

/** `calm`: the verdicts of a calm trial of this source. */
export async function regressionsIn(
  calm: readonly Judged[],
  options: TrialOptions,
): Promise<Regression[]> {
  const suspects = calm.filter(({ standing }) => standing !== "right");
  const programs = suspects.map(({ program }) => program);
  const trials = await Promise.all(COMPARED.map(async (release) => {
    const all = await runTrial(programs, { ...options, release, isCalm: true });
    return all.map((one) => ({ ...one, release }));
  }));
  const byName = Map.groupBy(trials.flat(), ({ program }) => program.name);
  return suspects.map((one) => ({ ...one, earlier: byName.get(one.program.name)! }))
    .filter(({ earlier }) => earlier.some(({ standing }) => standing === "right"));
}

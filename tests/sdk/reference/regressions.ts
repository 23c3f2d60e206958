/**
 * Regressions: the programs that aren't right with this source, but were with the last release, or with the one that
 * `ORRERY_COMPAT` names.
 *
 * All of these runs are calm, so that luck doesn't decide. What goes wrong only when a worker dies is not compared.
 * @module
 */
import { readCompat } from "../../../runtime/compat_driver.ts";
import { type Release, RELEASES } from "../../support/previous_release.ts";
import { runTrial, type TrialOptions } from "./trial.ts";
import type { Judged } from "./verdict.ts";

export interface Regression extends Judged {
  readonly release: Release;
  /** Its run with that release. */
  readonly earlier: Judged;
}

/** `calm`: the verdicts of a calm trial of this source. */
export async function regressionsIn(
  calm: readonly Judged[],
  options: TrialOptions,
): Promise<Regression[]> {
  const suspects = calm.filter(({ standing }) => standing !== "right");
  const programs = suspects.map(({ program }) => program);
  const release = RELEASES.find((one) => one.startsWith(readCompat())) ?? RELEASES[0]!;
  const all = await runTrial(programs, { ...options, release, isCalm: true });
  return all.filter(({ standing }) => standing === "right").map((earlier) => ({
    ...suspects.find(({ program }) => program.name === earlier.program.name)!,
    release,
    earlier,
  }));
}

/**
 * Regressions: the programs that aren't right with this source, but were with the last release, or with the one that
 * `ORRERY_COMPAT` names.
 *
 * All of these runs are calm, so that luck doesn't decide. What goes wrong only when a worker dies is not compared.
 * @module
 */
import { readCompat } from "../../../runtime/compat_driver.ts";
import { type Release, RELEASES } from "../../support/previous_release.ts";
import type { Program } from "./program.ts";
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
  const programs = suspects.map(asItRan);
  const release = RELEASES.find((one) => one.startsWith(readCompat())) ?? RELEASES[0]!;
  const all = await runTrial(programs, { ...options, release, isCalm: true });
  return all.filter(({ standing }) => standing === "right").map((earlier) => ({
    ...suspects.find(({ program }) => program.name === earlier.program.name)!,
    release,
    earlier,
  }));
}

/** A job can end before its cancellation reaches it. It then gets none with the release either, which would hide its result. */
function asItRan({ program, real }: Judged): Program {
  if (!("value" in real.ending)) return program;
  const body = program.body.map((one) => {
    if (one.op !== "step") return one;
    const { cancelsAfterMs: _, ...step } = one;
    return step;
  });
  return { ...program, body };
}

/** Jobs that 0.6.0 has stored or rerun are rerun by this version. */
import assert from "node:assert/strict";
import { DIALECTS } from "../sdk/reference/dialects.ts";
import { reportOf, runRerunTrial } from "../sdk/reference/rerun/trial.ts";
import { hasRelease } from "../support/previous_release.ts";

const release = "0.6.0";
const ignore = !await hasRelease(release);

Deno.test(
  "random workflows that 0.6.0 has run and rerun end as fresh runs would",
  { ignore },
  async () => {
    const repairs = await runRerunTrial({
      dialect: DIALECTS.node!,
      seed: 1,
      programs: 60,
      release,
      upgradeAfter: 2,
    });
    assert.ok(repairs.some(({ rounds }) => rounds.length > 2));
    assert.ok(repairs.every(({ violations }) => violations.length === 0), reportOf(repairs));
  },
);

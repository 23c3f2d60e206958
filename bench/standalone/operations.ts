/**
 * Operations: how late jobs start during a rolling upgrade, and during a backup. The scenarios are those of the tests.
 * @module
 */
import { backup } from "../../tests/scenarios/backup.ts";
import { THERE_AND_BACK, upgrade } from "../../tests/scenarios/upgrade.ts";
import type { CliOutcome } from "../../tests/support/cli.ts";
import { deliveryText } from "../../tests/support/delivery.ts";
import { lagText } from "../../tests/support/start_lag_probe.ts";
import { PROGRAM } from "../application/project.ts";

const JOBS_PER_SECOND = 500;

/** Three nodes from the previous release to this one, and back. */
export async function measureUpgrade(): Promise<string[]> {
  const seen = await upgrade({ ...THERE_AND_BACK, jobsPerSecond: JOBS_PER_SECOND });
  const rate = Math.round(seen.jobs / seen.seconds);
  return [`upgrade and back at ${rate} jobs/s: ${deliveryText(seen)}; ${lagText(seen.lagsMs)}`];
}

/** A store of 50,000 large jobs, to the same disk. */
export async function measureBackup(): Promise<string[]> {
  const seen = await backup({ thousands: 50, jobsPerSecond: JOBS_PER_SECOND, cli });
  return [
    `backup of ${Math.round(seen.bytes / 1e6)} MB in ${seen.tookMs} ms: ${lagText(seen.lagsMs)}`,
  ];
}

/** In a process of its own, because checking the file would hold up the load. */
async function cli(...words: string[]): Promise<CliOutcome> {
  const args = [PROGRAM, ...words];
  const { code, stdout, stderr } = await new Deno.Command("node", { args }).output();
  return { code, out: new TextDecoder().decode(stdout), err: new TextDecoder().decode(stderr) };
}

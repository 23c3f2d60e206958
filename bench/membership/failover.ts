/**
 * Failover: how soon the running jobs of a killed node run again. The versions take turns.
 * @module
 */
import { failover } from "../../tests/scenarios/failover.ts";
import { describe, short, table } from "../report.ts";
import { summarize } from "../stats.ts";
import type { Options } from "./options.ts";

const KILLS_PER_TURN = 5;
const SIZE = { backlog: 30, backlogJobMs: 250, doomed: 20, sparse: true };

export async function measureFailover({ versions, kills }: Options): Promise<string[]> {
  const sides = versions.map((version) => ({ ...version, times: [] as number[] }));
  for (let left = kills; left > 0; left -= KILLS_PER_TURN) {
    for (const { title, source, times } of sides) {
      const turn = await failover({ ...SIZE, source, kills: Math.min(left, KILLS_PER_TURN) });
      console.error(`${title}: ${turn.restartsMs.join(", ")} ms`);
      times.push(...turn.restartsMs);
    }
  }
  return table(
    ["version", "mean ms until all run again", "its standard error", "median (lowest–highest)"],
    sides.map(({ title, times }) => {
      const mean = times.reduce((sum, ms) => sum + ms) / kills;
      const error = Math.hypot(...times.map((ms) => ms - mean)) / Math.sqrt(kills * (kills - 1));
      return [title, short(mean), kills > 1 ? short(error) : "–", describe(summarize(times))];
    }),
  );
}

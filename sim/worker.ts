/**
 * A thread that runs the seeds it is sent, one message each.
 * @module
 */
import { runFleet } from "./fleet/run.ts";
import { run } from "./run.ts";
import { SCENARIOS } from "./scenarios.ts";
import { type ScenarioName, verdictOf } from "./verdict.ts";

/** The arguments of one run. */
export interface RunRequest {
  readonly seed: number;
  readonly ticksMax: number;
  readonly cluster: boolean;
  readonly fleet: boolean;
  readonly scenario: ScenarioName | undefined;
}

/** Lines of a failed run's trace that are kept. */
const FAILURE_LINES = 40;

const scope = globalThis as unknown as {
  onmessage: (event: MessageEvent<RunRequest>) => void;
  postMessage: (message: unknown) => void;
};

scope.onmessage = async ({ data: { seed, ticksMax, cluster, fleet, scenario } }) => {
  if (scenario) return scope.postMessage(await SCENARIOS[scenario].run(seed, FAILURE_LINES));
  if (fleet) return scope.postMessage(await runFleet(seed, { cluster, lines: FAILURE_LINES }));
  const report = await run(seed, { ticksMax, cluster });
  scope.postMessage(verdictOf(report, report.failure ? FAILURE_LINES : 0));
};

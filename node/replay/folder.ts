/**
 * A trial replay of a handlers folder, in a node's executor: with its sandboxes, permissions and hooks.
 * @module
 */
import type { Config } from "../../config/schema.ts";
import { createExecutor } from "../../executor/executor.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import type { ReplayReport } from "../../sdk/typescript/trial/report.ts";
import type { Trial } from "../../sdk/typescript/trial/trial.ts";
import { executorOptionsOf } from "../executor/executor_options.ts";

/** Rejects if a file can't be loaded, because its jobs would go unchecked. */
export async function replayFolder(trial: Trial, config: Config): Promise<ReplayReport> {
  const options = executorOptionsOf(config, { boot: "replay", own: new Map() });
  const { reports } = trial;
  const env = { clock: systemClock, log() {}, submit: reports.submit };
  const executor = createExecutor({ ...options, sandboxes: 1 }, reports, env);
  try {
    const { handlers, problems, loading } = await executor.reload();
    const faults = [
      ...problems.map(({ file, problem }) => `${file}: ${problem}`),
      ...loading.map((file) => `${file}: it takes too long to load`),
    ];
    if (faults.length > 0) throw new Error(`the handlers can't be loaded: ${faults.join("; ")}`);
    const names = handlers.filter(({ kind }) => kind === "module").map(({ name }) => name);
    if (names.length === 0) {
      throw new Error(`${options.handlersDir} has no handlers: name the folder with the new code`);
    }
    return await trial.run({ names, start: (order) => executor.run(order) });
  } finally {
    await executor.close();
  }
}

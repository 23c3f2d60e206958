/**
 * Steps: runs the steps of a gate, several at a time, and prints a short result for each.
 *
 * Invariants: tools.G1. Every step runs, even if others fail. tools.G2. One line per step; the details of a failed one
 * follow it, ending with the remedy.
 * @module
 */

/** `detail` is shown in the step's line when it passed, and below it when it failed. */
export interface StepResult {
  readonly passed: boolean;
  readonly detail: string;
}

/** One part of the gate. */
export interface Step {
  readonly name: string;
  /** What to do when it fails, as an imperative. */
  readonly remedy: string;
  readonly run: () => StepResult | Promise<StepResult>;
}

export interface StepRunnerOptions {
  readonly nowMs: () => number;
  readonly print: (line: string) => void;
  /** Steps that may run at once. */
  readonly lanes: number;
}

/** Runs all `steps` (tools.G1), started in their order; returns the names of those that failed. */
export async function runSteps(
  steps: readonly Step[],
  world: StepRunnerOptions,
): Promise<string[]> {
  const failed: string[] = [];
  const queue = [...steps];
  const lane = async () => {
    for (let step = queue.shift(); step !== undefined; step = queue.shift()) {
      const startedMs = world.nowMs();
      const result = await attempt(step);
      if (!result.passed) failed.push(step.name);
      world.print(describeStep(step, result, world.nowMs() - startedMs));
    }
  };
  await Promise.all(Array.from({ length: world.lanes }, lane));
  return failed;
}

/** The output for a step (tools.G2). */
export function describeStep(step: Step, result: StepResult, tookMs: number): string {
  const head = `${result.passed ? "ok  " : "FAIL"}  ${step.name.padEnd(10)} ${
    (tookMs / 1000).toFixed(1).padStart(5)
  } s`;
  const detail = result.detail.trim();
  if (result.passed) return detail === "" ? head : `${head}  ${detail}`;
  const indented = detail.split("\n").map((line) => `      ${line}`).join("\n");
  return `${head}\n${indented}\n      do: ${step.remedy}`;
}

/** Runs this Deno with `args`; the result's detail is its output. */
export async function runDeno(
  args: readonly string[],
  env: Readonly<Record<string, string>> = {},
): Promise<StepResult> {
  const command = new Deno.Command(Deno.execPath(), {
    args: [...args],
    env: { NO_COLOR: "1", ...env },
    stdin: "null",
  });
  const { success, stdout, stderr } = await command.output();
  const decoder = new TextDecoder();
  return { passed: success, detail: decoder.decode(stdout) + decoder.decode(stderr) };
}

async function attempt(step: Step): Promise<StepResult> {
  try {
    return await step.run();
  } catch (error) {
    return {
      passed: false,
      detail: error instanceof Error ? error.stack ?? error.message : `${error}`,
    };
  }
}

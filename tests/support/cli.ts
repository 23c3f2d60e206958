/**
 * Cli: the command line in this process, with its output: a process of its own would take half a second.
 * @module
 */
import { execute } from "../../cli/execute.ts";
import { PROCESS_WORLD } from "../../cli/process_world.ts";

/** The result of a command. */
export interface CliOutcome {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** Runs a command, as typed behind `orrery`. */
export async function runCli(...args: readonly string[]): Promise<CliOutcome> {
  const printed: string[] = [];
  const complaints: string[] = [];
  const code = await execute([...args], {
    ...PROCESS_WORLD,
    status: null,
    print: (line) => void printed.push(line),
    complain: (line) => void complaints.push(line),
  }, { version: "1" });
  return { code, out: printed.join("\n"), err: complaints.join("\n") };
}

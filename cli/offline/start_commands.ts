/**
 * StartCommands: `node`, `dev` and `doctor`, as far as the command line knows them: by name.
 *
 * The program `orrery` starts nodes itself, with all that they may do (bin/orrery.cjs). Only where there is the command line
 * alone, in a checkout or as a binary, does anybody come here.
 * @module
 */
import { EXIT, type ProgramCommand } from "../command.ts";

function start(summary: string, takes: string, example: string): ProgramCommand {
  const task = example === "dev" ? "node" : example;
  return {
    operands: [0, Infinity],
    takes,
    summary,
    examples: [example],
    run: (_plan, world) => {
      world.complain(
        `this entry point can't start a node: use \`npx orrery ${example}\`, or in a ` +
          `checkout \`deno task ${task}\``,
      );
      return Promise.resolve(EXIT.usage);
    },
  };
}

/** The commands. */
export const START_COMMANDS = {
  dev: start(
    "start a development node that reloads handlers when you save",
    "[DIR] [FLAG…]",
    "dev",
  ),
  doctor: start("check a node's configuration and environment", "[FLAG…]", "doctor"),
  node: start("start a node; node --help lists its flags", "[FLAG…]", "node"),
} as const;

/**
 * The program `orrery dev [DIR] [flags]`: a node for writing handlers.
 * It differs from `orrery node` in its surroundings: it reads the project's `.env`, has a store of its own, reloads
 * handlers when a file is saved, and prints for people.
 * @module
 */
import { configure, identify, runNode } from "../../main.ts";
import type { RunningNode } from "../../node.ts";
import { devSources, OWN_DIR } from "./dev_sources.ts";
import { variablesOf } from "./env_file.ts";
import { reportJobs } from "./job_reporter.ts";
import { watchProject } from "./project_watch.ts";
import { COLOURS, logText, type Paint, PLAIN } from "./terminal_text.ts";
import { TextError } from "../../runtime/files/text.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { helpText } from "../../config/flags.ts";
import { log } from "../../runtime/telemetry/log.ts";

/** Prints to the console even after the log has replaced it. */
const print = console.log.bind(console);

const ENV_NOTICE = ".env was saved, but is only read at the start: restart orrery dev to use it";

function enter(dir: string): void {
  try {
    Deno.chdir(dir);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    console.error(`orrery dev: cannot open the folder ${dir}: ${why}`);
    Deno.exit(2);
  }
}

/** Existing variables win over the project's file. */
function takeEnvironment(): void {
  try {
    for (const [name, value] of Object.entries(variablesOf(readTextFileIfAny(".env") ?? ""))) {
      if (!Deno.env.has(name)) Deno.env.set(name, value);
    }
  } catch (error) {
    console.error(
      `orrery dev: .env ${error instanceof TextError ? error.message : `cannot be read: ${error}`}`,
    );
    Deno.exit(2);
  }
}

/** Creates the folder of the store, which Git ignores. */
function makeOwnDir(): void {
  Deno.mkdirSync(OWN_DIR, { recursive: true });
  Deno.writeTextFileSync(`${OWN_DIR}/.gitignore`, "*\n");
}

const HELP = `Usage: orrery dev [DIR] [flags]

Starts a development node for the project in DIR (default: the current folder). It reloads
./handlers when you save a file, loads ./.env, and stores jobs in ./.orrery. From cluster.json
it reads only the handlers' timeout. It accepts the same flags as a node:
`;

/** Starts the node with the arguments of `orrery dev`. It runs until it is stopped, which ends the process. */
export async function runDevNode(args: string[]): Promise<RunningNode> {
  if (args.includes("--help")) {
    print(`${HELP}${helpText().slice(helpText().indexOf("\n") + 1)}`);
    Deno.exit(0);
  }
  const [first = "", ...rest] = args;
  const hasDir = first !== "" && !first.startsWith("-");
  if (hasDir) enter(first);
  takeEnvironment();
  const { sources, hasOwnStore, note } = devSources({
    args: hasDir ? rest : args,
    env: Deno.env.toObject(),
    readFile: readTextFileIfAny,
  });
  const configured = configure(sources);
  if (configured.config.node.processes !== 1) {
    console.error("orrery dev runs a single process: remove --processes, or use orrery node");
    Deno.exit(2);
  }
  if (note !== undefined) print(note);
  if (hasOwnStore) makeOwnDir();
  const paint: Paint = Deno.stdout.isTerminal() && !Deno.env.has("NO_COLOR") ? COLOURS : PLAIN;
  let last: string | undefined;
  // A name from `.env` is that of another store, and would lock this one when it changes.
  const config = { ...configured.config, ...hasOwnStore && { cluster: { name: null } } };
  const node = await runNode(await identify({ ...configured, config }), {
    sources,
    forgetsKeys: hasOwnStore,
    write: (line) => {
      const said = JSON.parse(line);
      const text = logText(said, paint);
      // A repeated message is printed once.
      if (text === undefined || text === last && said["log.level"] !== "info") return;
      print(last = text);
    },
  });
  reportJobs({ jobs: node.jobs, clock: systemClock, paint, print });
  const watched = watchProject(Deno.cwd(), {
    clock: systemClock,
    changed: () => node.reload(),
    envSaved() {
      if (last !== ENV_NOTICE) print(last = ENV_NOTICE);
    },
  });
  watched.catch((error) => {
    log("warn", "cannot watch files for changes: run `orrery handlers reload` after saving", {
      error,
    });
  });
  return node;
}

export async function main(args: string[]): Promise<void> {
  await runDevNode(args);
}

if (import.meta.main) await main(Deno.args);

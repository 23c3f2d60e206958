/**
 * The program `orrery prepare-store`: creates or migrates a store, as a node does at its start, and runs no job.
 * Exit code 1: the store can't be opened, or has another name than the one to forget; 2: wrong usage.
 * @module
 */
import { loadConfig } from "../config/load.ts";
import { forgetClusterName } from "./joining/cluster_name.ts";
import { openConfiguredStore } from "./store_retry.ts";
import { Fault } from "../runtime/fault.ts";
import { readTextFileIfAny } from "../runtime/files/text_file_driver.ts";
import { reasonOf } from "../runtime/finding.ts";
import { systemClock } from "../runtime/system/system_clock.ts";
import { redactText } from "../runtime/telemetry/redact.ts";

const HELP = `Usage: orrery prepare-store [flags]      (in a checkout: deno task prepare-store)

Creates the store, or migrates it to this version, without starting a node. It can be repeated.
Run it in the node's folder, with its flags and variables: the number of shards is fixed here.

  --store URL          the store, unless the configuration names it
  --config FILE        the node's configuration
  --forget-name NAME   remove this cluster name from the store. Running nodes go on, and the next
                       node that starts with a name records its own`;
const FORGET = "--forget-name";
const EXIT = { done: 0, failed: 1, usage: 2 } as const;

export async function main(given: readonly string[]): Promise<number> {
  const args = given.flatMap((arg) =>
    arg.startsWith(`${FORGET}=`) ? [FORGET, arg.slice(FORGET.length + 1)] : arg
  );
  const [forgets, name = ""] = args.includes(FORGET) ? args.splice(args.indexOf(FORGET), 2) : [];
  if (forgets && (name === "" || name.startsWith("--"))) {
    complain(`${FORGET}: needs the name that the store has now`);
    return EXIT.usage;
  }
  const loaded = loadConfig({ args, env: Deno.env.toObject(), readFile: readTextFileIfAny });
  if (loaded.kind === "problems") {
    for (const { path, message } of loaded.problems) complain(`${path}: ${message}`);
    return EXIT.usage;
  }
  if (loaded.kind !== "config") {
    console.log(HELP);
    return EXIT.done;
  }
  const { config } = loaded;
  try {
    const log = (_level: string, message: string) => complain(`warning: ${message}`);
    const store = await openConfiguredStore({ config, log }, undefined);
    try {
      if (forgets) {
        const had = await forgetClusterName(name, { store, config, clock: systemClock });
        console.log(had ? `Removed the cluster name "${name}".` : "The store has no cluster name.");
      }
    } finally {
      await store.close();
    }
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    complain(reasonOf(error));
    return EXIT.failed;
  }
  console.log(
    `The store at ${redactText(config.store.url)} is ready, with ${config.shards} shards.`,
  );
  return EXIT.done;
}

function complain(message: string): void {
  console.error(`orrery prepare-store: ${redactText(message)}`.replace(/\p{Cc}/gu, " "));
}

if (import.meta.main) Deno.exit(await main(Deno.args));

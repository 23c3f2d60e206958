/**
 * The program `orrery prepare-store`: creates or migrates a store, as a node does at its start, and runs no job.
 * Exit code 1: the store can't be opened, or refuses a change; 2: wrong usage.
 * @module
 */
import { loadConfig } from "../config/load.ts";
import { newKeyName } from "../gateway/keys/key_request.ts";
import { checkClusterName, forgetClusterName } from "./joining/cluster_name.ts";
import { addKey, forgetKeys } from "./joining/required_keys.ts";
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
                       node that starts with a name records its own
  --add-key NAME       add an API key with all scopes, and print it once. Restart running nodes
  --forget-keys        stop requiring API keys, once none is left. Nodes that start afterwards
                       answer everybody`;
const [FORGET, ADD_KEY, FORGET_KEYS] = ["--forget-name", "--add-key", "--forget-keys"];
const EXIT = { done: 0, failed: 1, usage: 2 } as const;

export async function main(given: readonly string[]): Promise<number> {
  const args = given.flatMap((arg) =>
    /^(--forget-name|--add-key)=(.*)$/s.exec(arg)?.slice(1) ?? arg
  );
  const take = (flag: string, count: number) =>
    args.includes(flag) ? args.splice(args.indexOf(flag), count) : [];
  const [forgets, name = ""] = take(FORGET, 2);
  const [adds, key = ""] = take(ADD_KEY, 2);
  const [opens] = take(FORGET_KEYS, 1);
  const wrong = forgets && (name === "" || name.startsWith("--"))
    ? `${FORGET}: needs the name that the store has now`
    : adds && (key.startsWith("--") || !newKeyName.safeParse(key).success)
    ? `${ADD_KEY}: needs a name of 1 to 100 characters from A-Z a-z 0-9 . _ -, other than . and ..`
    : adds && opens && `${ADD_KEY}: can't be combined with ${FORGET_KEYS}`;
  if (wrong) {
    complain(wrong);
    return EXIT.usage;
  }
  // With a key, standard output can go into a key file.
  const say = adds ? console.error : console.log;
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
      const node = { store, config, clock: systemClock };
      if (forgets) {
        const had = await forgetClusterName(name, node);
        say(had ? `Removed the cluster name "${name}".` : "The store has no cluster name.");
      }
      if (adds || opens) await checkClusterName(node);
      if (adds) {
        console.log(await addKey(key, node));
        say("Save this key now: it is not stored and can't be shown again.");
      }
      if (opens) {
        await forgetKeys(node);
        say("The store no longer requires API keys: nodes that start now answer everybody.");
      }
    } finally {
      await store.close();
    }
  } catch (error) {
    if (!(error instanceof Fault)) throw error;
    complain(reasonOf(error));
    return EXIT.failed;
  }
  say(
    `The store at ${redactText(config.store.url)} is ready, with ${config.shards} shards.`,
  );
  return EXIT.done;
}

function complain(message: string): void {
  console.error(`orrery prepare-store: ${redactText(message)}`.replace(/\p{Cc}/gu, " "));
}

if (import.meta.main) Deno.exit(await main(Deno.args));

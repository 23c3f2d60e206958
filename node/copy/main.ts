/**
 * The program `orrery copy-store`: copies a stopped installation to another store.
 * Exit code 1: the copy was refused or is not complete; 2: wrong usage.
 * @module
 */
import { loadConfig } from "../../config/load.ts";
import type { Config } from "../../config/schema.ts";
import { type CopyReport, copyStore } from "./copy_store.ts";
import type { Progress } from "./options.ts";
import { CopyRefused } from "./refusal.ts";
import { openConfiguredStore } from "../store_retry.ts";
import { Fault } from "../../runtime/fault.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { NO_STORE, OLD_SCHEMA, reasonOf } from "../../runtime/finding.ts";
import { examineStore } from "../../runtime/store/open_driver.ts";
import type { Store } from "../../runtime/store/port.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { redactText } from "../../runtime/telemetry/redact.ts";

const HELP = `Usage: orrery copy-store --to URL [flags]      (in a checkout: deno task copy-store)

Copies everything from the store of a stopped installation to an empty store of any kind, and
compares the two. The source is not changed. If the copy is interrupted, run it again.
Run it in the node's folder, with its flags and variables: they name the source.

  --store URL          the source, unless the configuration names it
  --config FILE        the configuration of the source
  --to URL             the target, in any form that --store takes
  --to-config FILE     or: a configuration whose section "store" describes the target
  --json               print the result as JSON`;
const EXIT = { done: 0, failed: 1, usage: 2 } as const;
const PROGRESS_EVERY_MS = 2_000;
/** Flags for the target, and the node's flags that they stand for. */
const TARGET_FLAGS: Readonly<Record<string, string>> = {
  "--to": "--store",
  "--to-config": "--config",
};

class UsageError extends Error {}

export async function main(args: readonly string[]): Promise<number> {
  if (args.includes("--help")) {
    console.log(HELP);
    return EXIT.done;
  }
  try {
    const report = await copy(configsOf(args.filter((arg) => arg !== "--json")));
    console.log(args.includes("--json") ? JSON.stringify(report) : reportText(report));
    return EXIT.done;
  } catch (error) {
    const isKnown = [UsageError, CopyRefused, Fault].some((kind) => error instanceof kind);
    if (!isKnown) throw error;
    const advice = error instanceof Fault ? ". Run the command again to continue" : "";
    console.error(`orrery copy-store: ${redactText(reasonOf(error))}${advice}`);
    return error instanceof UsageError ? EXIT.usage : EXIT.failed;
  }
}

function configsOf(args: readonly string[]): { from: Config; to: Config } {
  const [fromArgs, toArgs]: [string[], string[]] = [[], []];
  for (let at = 0; at < args.length; at++) {
    const [, flag = "", value] = /^(--to|--to-config)(?:=(.*))?$/s.exec(args[at]!) ?? [];
    if (flag === "") fromArgs.push(args[at]!);
    else toArgs.push(TARGET_FLAGS[flag]!, value ?? args[++at] ?? "");
  }
  if (toArgs.length === 0) throw new UsageError("name the target with --to URL; see --help");
  const from = configOf("source", { args: fromArgs, env: Deno.env.toObject() });
  const hasFile = toArgs.includes("--config");
  // Neither the source's variables nor its cluster.json apply to the target.
  const readFile = hasFile ? readTextFileIfAny : () => undefined;
  const to = configOf("target", { args: toArgs, env: {}, readFile });
  if (hasFile && to.shards !== from.shards) {
    throw new UsageError(`the source has ${from.shards} shards: set the target's to the same`);
  }
  if (to.store.url === from.store.url) throw new UsageError("the source is also the target");
  return { from, to: { ...to, shards: from.shards } };
}

function configOf(
  which: string,
  { args, env, readFile = readTextFileIfAny }: {
    readonly args: readonly string[];
    readonly env: Record<string, string>;
    readonly readFile?: (path: string) => string | undefined;
  },
): Config {
  const loaded = loadConfig({ args, env, readFile });
  if (loaded.kind === "config") return loaded.config;
  const problems = loaded.kind === "problems" ? loaded.problems : [];
  const texts = problems.map(({ path, message }) => {
    const flag = Object.keys(TARGET_FLAGS).find((one) => TARGET_FLAGS[one] === path);
    return `${which === "target" ? flag ?? path : path}: ${message}`;
  });
  throw new UsageError(`the ${which} is not valid: ${texts.join("; ")}`);
}

async function copy({ from, to }: { from: Config; to: Config }): Promise<CopyReport> {
  await using stores = new AsyncDisposableStack();
  const open = async (which: string, config: Config): Promise<Store> => {
    try {
      const onlyReads = which === "source" && await isReadableAsItIs(config);
      const store = await openConfiguredStore({ config, log: () => {}, onlyReads }, undefined);
      return stores.adopt(store, () => store.close());
    } catch (error) {
      throw new CopyRefused(`can't open the ${which}: ${reasonOf(error)}`);
    }
  };
  const [source, target] = [await open("source", from), await open("target", to)];
  const progress = progressPrinter();
  return await copyStore({ source, target, shards: from.shards, clock: systemClock, progress });
}

/** Throws if the store doesn't exist, because opening it would create it. */
async function isReadableAsItIs({ store, shards }: Config): Promise<boolean> {
  const findings = await Array.fromAsync(examineStore({ store, shards, wallMs: Date.now }));
  if (findings.includes(NO_STORE)) throw new Error(`there is no store at ${store.url}`);
  if (!findings.includes(OLD_SCHEMA)) return true;
  console.error(
    "The source's schema is from before 0.5.0, and is migrated first. Its data stays the same, " +
      "and its nodes can still use it.",
  );
  return false;
}

function progressPrinter(): (progress: Progress) => void {
  let [lastStep, lastMs] = ["", 0];
  return ({ step, done, total }) => {
    if (step === lastStep && done < total && Date.now() < lastMs + PROGRESS_EVERY_MS) return;
    [lastStep, lastMs] = [step, Date.now()];
    console.error(`${step}: ${numberText(done)} of ${numberText(total)} records`);
  };
}

function reportText({ records, journalLines, sqlSubmissions }: CopyReport): string {
  const rows = Object.entries({
    ...records,
    "lines of logs, steps and ledgers": journalLines,
    ...(sqlSubmissions > 0 && { "calls of orrery.submit that wait for a node": sqlSubmissions }),
  });
  return [
    ...rows.map(([what, count]) => `${numberText(count).padStart(12)}  ${what}`),
    "The stores are equal. Start the nodes on the target, and never again on the source.",
  ].join("\n");
}

function numberText(count: number): string {
  return count.toLocaleString("en");
}

if (import.meta.main) Deno.exit(await main(Deno.args));

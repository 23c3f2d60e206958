/**
 * The program `orrery replay [DIR]`: tries a handlers folder on the waiting jobs of a running cluster.
 * @module
 */
import { parseArgs } from "node:util";
import { keyOf, nodeUrls, URL_DEFAULT } from "../../cli/connection.ts";
import { describeProblems, loadConfig } from "../../config/load.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { redactText } from "../../runtime/telemetry/redact.ts";
import { TrialSource } from "../../sdk/typescript/trial/source.ts";
import { Trial } from "../../sdk/typescript/trial/trial.ts";
import { replayFolder } from "./folder.ts";
import { reportLines } from "./report_lines.ts";

const HELP = `Usage: orrery replay [DIR] [flags]      (in a checkout: deno task replay)

Replays a cluster's waiting jobs against the handlers in DIR (default: handlers), without running
a step or changing a job. Exit code 1: a job would stray; 2: the trial could not be run;
3: all jobs were skipped, or with --fail-on-skipped, any.

  --url URL            a node of the cluster, or several with commas  [ORRERY_URL]
  --key KEY            an API key with the scope read  [ORRERY_KEY]
  --key-file FILE      a file with that key  [ORRERY_KEY_FILE]
  --config FILE        a node's configuration, for its rules about handlers (default: cluster.json)
  --timeout DURATION   skip a job whose replay takes longer (default: 10s)
  --fail-on-skipped    fail if a job could not be checked
  --json               print all jobs as JSON`;
const EXIT = { fits: 0, strays: 1, failed: 2, unchecked: 3 } as const;
const ALL_SKIPPED = "all jobs were skipped, so nothing was checked: see the reasons in the report";
const SOME_SKIPPED = "not all jobs could be checked: see the reasons in the report";
const TEXT = { type: "string" } as const;
const SWITCH = { type: "boolean" } as const;
const FLAGS = {
  url: TEXT,
  key: TEXT,
  "key-file": TEXT,
  config: TEXT,
  timeout: TEXT,
  "fail-on-skipped": SWITCH,
  json: SWITCH,
  help: SWITCH,
};

async function replay(args: string[]): Promise<number> {
  const { values, positionals: [dir, surplus] } = parseArgs({
    args,
    options: FLAGS,
    allowPositionals: true,
  });
  if (surplus !== undefined) throw new Error(`it takes one folder, but also got ${surplus}`);
  const env = Deno.env.toObject();
  const flags = [
    ...(dir === undefined ? [] : ["--handlers", dir]),
    ...(values.config === undefined ? [] : ["--config", values.config]),
    ...(values.help ? ["--help"] : []),
  ];
  const loaded = loadConfig({ args: flags, env, readFile: readTextFileIfAny });
  if (loaded.kind === "problems") throw new Error(describeProblems(loaded.problems));
  if (loaded.kind === "help") {
    console.log(HELP);
    return EXIT.fits;
  }
  const given = values.url ?? (env.ORRERY_URL || URL_DEFAULT);
  const url = nodeUrls(given);
  const credentials = { key: values.key, keyFile: values["key-file"] };
  const key = keyOf({ credentials, url: given }, {
    env: (name) => env[name],
    readText: Deno.readTextFileSync,
  });
  const trial = new Trial(new TrialSource([{ url, key }]), { timeout: values.timeout });
  const report = await replayFolder(trial, loaded.config);
  console.log(values.json ? JSON.stringify(report) : reportLines(report).join("\n"));
  const { replayed, strayed, skipped } = report;
  if (strayed.length > 0) return EXIT.strays;
  if (skipped.length === 0 || replayed > 0 && !values["fail-on-skipped"]) return EXIT.fits;
  console.error(`orrery replay: ${replayed === 0 ? ALL_SKIPPED : SOME_SKIPPED}`);
  return EXIT.unchecked;
}

function fail({ message }: Error): number {
  console.error(`orrery replay: ${redactText(message)}`.replace(/\p{Cc}/gu, " "));
  return EXIT.failed;
}

export function main(args: string[]): Promise<number> {
  return replay(args).catch(fail);
}

if (import.meta.main) Deno.exit(await main(Deno.args));

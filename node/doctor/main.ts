/**
 * The program `orrery doctor [flags]`: checks a node's configuration and surroundings, without starting it.
 * Exit code 1: there are errors.
 * @module
 */
import { helpText } from "../../config/flags.ts";
import { examine } from "./examine.ts";
import type { Finding } from "../../runtime/finding.ts";
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";

const HELP = `Usage: orrery doctor [flags]      (in a checkout: deno task doctor [flags])

Checks a configuration, its store, keys, proxy and this machine, and reports problems.
Run it as the node's user, in its folder, with its flags and variables. Exit code 1: errors.

  --json               print the findings as JSON
  --strict             exit with 1 for warnings too, but not for notes
  --rollback           also find stored data that the previous version can't read`;
const OWN_FLAGS = ["--json", "--strict", "--rollback"];

export async function main(words: readonly string[]): Promise<number> {
  if (words.includes("--help")) {
    console.log(HELP + helpText().slice(helpText().indexOf("\n") + 1));
    return 0;
  }
  const [json, strict, rollback = false] = OWN_FLAGS.map((flag) => words.includes(flag));
  const args = words.filter((arg) => !OWN_FLAGS.includes(arg));
  const sources = { args, env: Deno.env.toObject(), readFile: readTextFileIfAny };
  const findings: Finding[] = [];
  for await (const finding of examine(sources, { rollback })) {
    findings.push(finding);
    const { level, subject, message } = finding;
    if (!json) console.log(`${level.padEnd(8)} ${subject}: ${message}`.replace(/\p{Cc}/gu, " "));
  }
  const count = (wanted: string) => findings.filter(({ level }) => level === wanted).length;
  const [errors, warnings] = [count("error"), count("warning")];
  console.log(json ? JSON.stringify({ findings }) : `\nErrors: ${errors}. Warnings: ${warnings}.`);
  return errors > 0 || strict && warnings > 0 ? 1 : 0;
}

if (import.meta.main) Deno.exit(await main(Deno.args));

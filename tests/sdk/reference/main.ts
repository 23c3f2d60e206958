/**
 * `deno task reference`: compares random workflows with the same functions run once, straight through.
 *
 *     deno task reference [--seed 1] [--programs 2000] [--language node,python,python-async,go]
 *     deno task reference --unnoticeable                             also with mistakes that may go unnoticed
 *     deno task reference --postponing                               all programs have steps that postpone their job
 *     deno task reference --calm                                     kills no worker, and shuffles no loop
 *     deno task reference --seed 7 --language go --show p12,p40      runs only these, and prints their traces
 *     deno task reference --rerun                                    mends a step of each job and reruns it, twice
 *     deno task reference --rerun --release 0.6.0 --upgrade-after 1  this source takes over what that one has stored
 *
 * Without `--show`, it prints the smallest program of each kind of violation.
 * Exit code 1 for a violation, 2 when the command line is wrong.
 * @module
 */
import { parseArgs } from "node:util";
import { isOlder } from "../../../runtime/version_order.ts";
import { type Release, RELEASES } from "../../support/previous_release.ts";
import { DIALECTS } from "./dialects.ts";
import type { Program } from "./program.ts";
import { examplesOf, summaryOf, textOf } from "./report.ts";
import { reportOf, runRerunTrial } from "./rerun/trial.ts";
import { drawPrograms, runTrial, type TrialOptions } from "./trial.ts";

/** Throws a `TypeError` that names the mistake. */
function parseArguments(args: string[]) {
  const { values } = parseArgs({
    args,
    options: {
      seed: { type: "string", default: "1" },
      programs: { type: "string", default: "2000" },
      language: { type: "string", default: Object.keys(DIALECTS).join() },
      release: { type: "string" },
      unnoticeable: { type: "boolean" },
      postponing: { type: "boolean" },
      calm: { type: "boolean" },
      rerun: { type: "boolean" },
      "upgrade-after": { type: "string" },
      show: { type: "string" },
    },
  });
  const count = (flag: "seed" | "programs") => {
    if (/^[1-9]\d*$/.test(values[flag])) return Number(values[flag]);
    throw new TypeError(`--${flag} must be a whole number from 1, but is "${values[flag]}"`);
  };
  const oneOf = (flag: string, text: string, known: readonly string[]) => {
    if (known.includes(text)) return text;
    throw new TypeError(`--${flag} must be one of ${known.join(", ")}, but is "${text}"`);
  };
  const { language, release, show, unnoticeable, calm, rerun, "upgrade-after": upgrade } = values;
  if (rerun && calm) throw new TypeError("--rerun excludes --calm");
  if (release !== undefined && (!upgrade || isOlder(release, "0.6.0"))) {
    throw new TypeError("--release needs --upgrade-after, and must be 0.6.0 or later");
  }
  if (upgrade && !(rerun && release)) {
    throw new TypeError("--upgrade-after needs --rerun and --release");
  }
  const shown = show?.split(",");
  const [letter, last] = [rerun ? "r" : "p", count("programs")];
  const unknown = shown?.find((name) =>
    !new RegExp(`^${letter}[1-9]\\d*$`).test(name) || Number(name.slice(1)) > last
  );
  if (unknown !== undefined) {
    throw new TypeError(
      `--show takes names from ${letter}1 to ${letter}${last}, but has "${unknown}"`,
    );
  }
  return {
    seed: count("seed"),
    programs: count("programs"),
    hasUnnoticeable: unnoticeable,
    allPostpone: values.postponing,
    languages: language.split(",").map((name) => oneOf("language", name, Object.keys(DIALECTS))),
    release: release === undefined ? undefined : oneOf("release", release, RELEASES) as Release,
    isCalm: calm,
    reruns: rerun,
    upgradeAfter: upgrade ? Number(oneOf("upgrade-after", upgrade, ["1", "2"])) : undefined,
    shown,
  };
}

let asked: ReturnType<typeof parseArguments>;
try {
  asked = parseArguments(Deno.args);
} catch (error) {
  console.error((error as Error).message);
  Deno.exit(2);
}

async function runAndReport(
  programs: readonly Program[],
  options: TrialOptions & { readonly language: string },
) {
  const { language, dialect, seed, isCalm } = options;
  const beganMs = performance.now();
  const all = await runTrial(programs, options);
  const seconds = Math.round((performance.now() - beganMs) / 1_000);
  for (const one of asked.shown ? all : examplesOf(all)) console.log(`${textOf(one, dialect)}\n`);
  console.log(
    `${language}, seed ${seed}, ${isCalm ? "calm, " : ""}${seconds} s: ${summaryOf(all)}\n`,
  );
  if (all.some(({ violations }) => violations.length > 0)) Deno.exitCode = 1;
}

for (const language of asked.languages) {
  const options = { ...asked, language, dialect: DIALECTS[language]! };
  if (asked.reruns) {
    const repairs = await runRerunTrial(options);
    console.log(`${language}, seed ${asked.seed}:\n${reportOf(repairs)}\n`);
    if (repairs.some(({ violations }) => violations.length > 0)) Deno.exitCode = 1;
    continue;
  }
  const programs = drawPrograms(options).filter(({ name }) => asked.shown?.includes(name) ?? true);
  await runAndReport(programs, options);
}

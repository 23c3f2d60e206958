/**
 * `deno task reference`: compares random workflows with the same functions run once, straight through.
 *
 *     deno task reference [--seed 1] [--programs 2000] [--language node,python,python-async,go] [--release 0.3.0]
 *     deno task reference --strict                                   draws programs for strict handlers
 *     deno task reference --strict --unnoticeable                    also with mistakes that may go unnoticed
 *     deno task reference --seed 7 --language go --show p12,p40      prints these programs with their traces
 *
 * Without `--show`, it prints the smallest program of each kind of difference.
 * Exit code 1 when a program differs, 2 when the command line is wrong.
 * @module
 */
import { parseArgs } from "node:util";
import { type Release, RELEASES } from "../../support/previous_release.ts";
import { DIALECTS } from "./dialects.ts";
import { examplesOf, summaryOf, textOf } from "./report.ts";
import { runTrial } from "./trial.ts";

/** Throws a `TypeError` that names the mistake. */
function parseArguments(args: string[]) {
  const { values } = parseArgs({
    args,
    options: {
      seed: { type: "string", default: "1" },
      programs: { type: "string", default: "2000" },
      language: { type: "string", default: Object.keys(DIALECTS).join() },
      release: { type: "string" },
      strict: { type: "boolean" },
      unnoticeable: { type: "boolean" },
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
  const { language, release, show, strict, unnoticeable } = values;
  if (unnoticeable && !strict) throw new TypeError("--unnoticeable needs --strict");
  if (strict && release !== undefined) {
    throw new TypeError(
      `release ${release} has no strict handlers: leave out --strict or --release`,
    );
  }
  return {
    seed: count("seed"),
    programs: strict ? 0 : count("programs"),
    strictPrograms: strict ? count("programs") : 0,
    hasUnnoticeable: unnoticeable,
    languages: language.split(",").map((name) => oneOf("language", name, Object.keys(DIALECTS))),
    release: release === undefined ? undefined : oneOf("release", release, RELEASES) as Release,
    shown: show?.split(","),
  };
}

let asked: ReturnType<typeof parseArguments>;
try {
  asked = parseArguments(Deno.args);
} catch (error) {
  console.error((error as Error).message);
  Deno.exit(2);
}

for (const language of asked.languages) {
  const { seed, shown } = asked;
  const dialect = DIALECTS[language]!;
  const beganMs = performance.now();
  const all = await runTrial({ ...asked, dialect });
  const seconds = Math.round((performance.now() - beganMs) / 1_000);
  const examples = shown ? all.filter((one) => shown.includes(one.program.name)) : examplesOf(all);
  for (const one of examples) console.log(`${textOf(one, dialect)}\n`);
  console.log(`${language}, seed ${seed}, ${seconds} s: ${summaryOf(all)}\n`);
  if (all.some(({ differences }) => differences.length > 0)) Deno.exitCode = 1;
}

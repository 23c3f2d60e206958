/**
 * CeleryScenarios: judges the rule that a task which Celery on Redis runs once, on time or not at all, does the same
 * on Orrery. The scenarios are in sdk/python/tests/with_celery/scenarios/; tests/README.md has the options.
 * @module
 */
import { parseArgs } from "node:util";
import { lines } from "../../bench/harness/lines.ts";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
import { PYTHON, pythonWith } from "./conformance/languages.ts";

const FOLDER = `${PYTHON}/tests/with_celery`;

export interface ScenarioOptions {
  readonly seeds: readonly number[];
  readonly atOnce: number;
  readonly patienceMs?: number;
  /** Absent: this source's. */
  readonly node?: Release | undefined;
  readonly library?: Release | undefined;
}

export interface Verdict {
  readonly seed: number;
  /** Has the steps, ledgers and logs, if there are differences. */
  readonly folder: string;
  readonly differences: readonly { readonly kind: string; readonly message: string }[];
}

export async function* judgeScenarios(options: ScenarioOptions): AsyncGenerator<Verdict> {
  const python = await pythonWith("python3", [`${FOLDER}/scenarios/requirements.txt`]);
  const library = options.library ? `${await folderOfRelease(options.library)}sdk/python` : PYTHON;
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const source = options.node && await folderOfRelease(options.node);
  const { url } = await workspace.start({ source });
  const patience = (options.patienceMs ?? HANGS_AFTER_MS) / 1_000;
  const args = ["--at-once", options.atOnce, "--patience", patience, ...options.seeds].map(String);
  await using child = new Deno.Command(python, {
    args: ["-m", "scenarios", ...args],
    cwd: FOLDER,
    env: { ORRERY_URL: url, REDIS_URL: redis.url, PYTHONPATH: `${library}/src` },
    stdin: "null",
    stdout: "piped",
  }).spawn();
  let judged = 0;
  for await (const line of lines(child.stdout)) {
    judged++;
    yield JSON.parse(line);
  }
  if (judged !== options.seeds.length) throw new Error(`only ${judged} seeds were judged`);
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: {
      "seed": { type: "string", default: "1" },
      "seeds": { type: "string", default: "1" },
      "at-once": { type: "string", default: "8" },
      "patience": { type: "string", default: "60" },
      "release": { type: "string" },
      "node": { type: "string" },
    },
  });
  const seeds = Array.from({ length: Number(values.seeds) }, (_, at) => Number(values.seed) + at);
  let agreeing = 0;
  const verdicts = judgeScenarios({
    seeds,
    atOnce: Number(values["at-once"]),
    patienceMs: Number(values.patience) * 1_000,
    node: (values.node ?? values.release) as Release | undefined,
    library: values.release as Release | undefined,
  });
  for await (const { seed, folder, differences } of verdicts) {
    if (differences.length === 0) agreeing++;
    else console.log(`seed ${seed} differs; see ${folder}`);
    for (const { kind, message } of differences) console.log(`    ${kind}: ${message}`);
  }
  console.log(`${agreeing} of ${seeds.length} seeds agree with Redis`);
  Deno.exitCode = agreeing === seeds.length ? 0 : 1;
}

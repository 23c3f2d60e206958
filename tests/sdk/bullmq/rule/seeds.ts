/**
 * Seeds: judges the rule that work which BullMQ runs once is neither lost nor repeated. Each seed is one application,
 * its restarts and one episode, and many run side by side on one node.
 * @module
 */
import { Random } from "../../../../sim/world/random.ts";
import { HANGS_AFTER_MS } from "../../../support/eventually.ts";
import { RedisProcess } from "../../../support/redis_process.ts";
import { Workspace } from "../../../support/workspace.ts";
import { bullmq5 } from "../deps.ts";
import { application } from "./application.ts";
import { EPISODES } from "./episodes.ts";
import { Breach, Pair, type Sides } from "./pair.ts";
import { restarts } from "./restarts.ts";

export interface SeedsOptions {
  readonly seeds: readonly number[];
  readonly atOnce: number;
  readonly patienceMs?: number;
  readonly onJudged?: (seed: number, findings: readonly Finding[]) => void;
}

export interface Finding {
  readonly seed: number;
  readonly part: string;
  readonly kind: string;
  readonly message: string;
  /** All that led to it. */
  readonly steps: readonly string[];
}

export async function judgeSeeds(options: SeedsOptions): Promise<Finding[]> {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const specifier = import.meta.resolve("../../../../sdk/typescript/bullmq.ts");
  const connection = { host: "127.0.0.1", port: redis.port };
  const sides: Sides = {
    patienceMs: options.patienceMs ?? HANGS_AFTER_MS,
    real: {
      library: bullmq5 as never,
      specifier: "bullmq-5",
      connection,
      otherConnection: connection,
    },
    ours: {
      library: await import(specifier),
      specifier,
      connection: { url },
      // Calls to another address share neither requests nor an order.
      otherConnection: { url: `${url}/` },
    },
  };
  const episodes = Object.entries(EPISODES);
  const seeds = options.seeds.values();
  const findings: Finding[] = [];
  await Promise.all(Array.from({ length: options.atOnce }, async () => {
    for (const seed of seeds) {
      findings.push(...await judge(sides, seed, ["application", application]));
      findings.push(...await judge(sides, seed, ["restarts", restarts]));
      findings.push(...await judge(sides, seed, episodes[seed % episodes.length]!));
      options.onJudged?.(seed, findings.filter((one) => one.seed === seed));
    }
  }));
  return findings.sort((one, other) => one.seed - other.seed);
}

async function judge(
  sides: Sides,
  seed: number,
  [part, play]: readonly [string, typeof application],
): Promise<Finding[]> {
  const steps: string[] = [];
  const textOf = (word: unknown) => typeof word === "string" ? word : JSON.stringify(word);
  let timer: ReturnType<typeof setTimeout> | undefined;
  let hang = () => {};
  const watch = () => {
    clearTimeout(timer);
    timer = setTimeout(() => hang(), 5 * sides.patienceMs);
  };
  const pair = new Pair(sides, (...step) => (watch(), steps.push(step.map(textOf).join(" "))));
  const errors: Error[] = [];
  for (const stage of [() => play(pair, new Random(seed).fork(part)), () => pair.close()]) {
    watch();
    await new Promise((resolve, reject) => {
      hang = () => reject(new Breach("hangs", "one side doesn't end its step"));
      stage().then(resolve, reject);
    }).catch((error) => errors.push(error));
  }
  clearTimeout(timer);
  return errors.slice(0, 1).map((error) => {
    const kind = error instanceof Breach ? error.kind : "error on BullMQ";
    return { seed, part, kind, message: error.message, steps };
  });
}

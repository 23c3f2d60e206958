import assert from "node:assert/strict";
import { hasRedis } from "../../../tools/redis.ts";
import { CLIENT_CASES } from "./client_cases.ts";
import { COLLECT_CASES } from "./collect_cases.ts";
import { EXCHANGE_CASES } from "./exchange_cases.ts";
import { FAULT_CASES } from "./fault_cases.ts";
import { HANDLER_CASES } from "./handler_cases.ts";
import { type Language, LANGUAGES } from "./languages.ts";
import { LARGE_CASES } from "./large_cases.ts";
import { LATE_CASES } from "./late_cases.ts";
import { OPTION_CASES } from "./option_cases.ts";
import { REFUSAL_CASES } from "./refusal_cases.ts";
import { REPLAY_CASES } from "./replay_cases.ts";
import { RULE_CASES } from "./rules/rule_cases.ts";
import { Scene, type Stage } from "./scene.ts";
import { buildStage, EndedCases, startCluster, WANTED } from "./setting.ts";
import { SIGNAL_CASES } from "./signal_cases.ts";
import { STEP_CASES } from "./step_cases.ts";
import { STREAM_CASES } from "./stream_cases.ts";
import { UNDO_CASES } from "./undo_cases.ts";
import { WAIT_CASES, WAIT_FAULT_CASES } from "./wait_cases.ts";

/** How many cases with workers of their own run at once for each language. They mostly wait. */
const FAULT_LANES = 2;

/** Runs a case and records how it ended. Never rejects. */
type Check = (title: string, run: () => Promise<void>) => Promise<void>;

/** `other` is the stage of another language, unless only one is tested. */
async function checkLanguage(
  language: Language,
  { stage, other }: { readonly stage: Stage; readonly other: Promise<Stage> },
  check: Check,
): Promise<void> {
  let scenes = 0;
  const newScene = (on = stage) => new Scene(on, `${language.name}-${++scenes}`);
  {
    await using scene = newScene();
    const { url, seen } = await scene.balancer();
    const worker = await scene.worker({ url });
    for (const cases of [HANDLER_CASES, WAIT_CASES, REPLAY_CASES, RULE_CASES]) {
      await Promise.all(
        Object.entries(cases).map(([title, run]) => check(title, () => run(scene, worker))),
      );
    }
    for (const kind of WANTED === "" ? ["completed", "failed"] : []) {
      const reports = seen.flatMap(({ path, body }) =>
        path === "/work" && JSON.parse(body).reports || []
      );
      assert.ok(reports.some((one) => one.kind === kind && one.runMs >= 0), `${kind} has runMs`);
    }
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    for (const [title, run] of Object.entries(CLIENT_CASES)) {
      await check(title, () => run({ scene, client, balancer }));
    }
  }
  const faults = Object.entries({
    ...FAULT_CASES,
    ...WAIT_FAULT_CASES,
    ...UNDO_CASES,
    ...STEP_CASES,
    ...STREAM_CASES,
    ...LATE_CASES,
    ...OPTION_CASES,
    ...COLLECT_CASES,
    ...SIGNAL_CASES,
    ...EXCHANGE_CASES,
    ...REFUSAL_CASES,
  }).values();
  await Promise.all(Array.from({ length: FAULT_LANES }, async () => {
    for (const [title, run] of faults) {
      await check(title, async () => {
        await using scene = newScene();
        await using otherScene = newScene(await other.catch(() => stage));
        await run(scene, otherScene);
      });
    }
  }));
}

Deno.test("clients and workers of all languages", { ignore: !await hasRedis() }, async (test) => {
  await using rig = await startCluster();
  const ended = new EndedCases(test);
  const stages = LANGUAGES.map((language) => buildStage(language, rig));
  await Promise.all(LANGUAGES.map((language, at) => {
    const check: Check = (title, run) => ended.show(`${language.name}: ${title}`, run());
    return check("its program builds and starts", async () => {
      // Two on, because both kinds of Python handlers are next to each other.
      const other = stages[(at + (stages.length > 2 ? 2 : 1)) % stages.length]!;
      const checkWanted: Check = async (title, run) => {
        if (title.includes(WANTED)) await check(title, run);
      };
      await checkLanguage(language, { stage: await stages[at]!, other }, checkWanted);
    });
  }));
  for (const [at, { name }] of LANGUAGES.entries()) {
    const cases = Object.entries(LARGE_CASES).filter(([title]) => title.includes(WANTED));
    if (cases.length === 0) break;
    await using scene = new Scene(await stages[at]!, `${name}-large`);
    const { url } = await scene.balancer();
    await scene.worker({ url });
    const client = scene.client({ url });
    for (const [title, run] of cases) {
      await test.step(`${name}: ${title}`, () => run(scene, client));
    }
  }
});

/** Random canvases on real Celery and on a real node. The comparison is in sdk/python/tests/against_celery/. */
import { isInstalled } from "../../tools/programs.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
import { LANGUAGES, PYTHON, pythonWithTools, run } from "./conformance/languages.ts";

const CANVASES = Deno.env.get("ORRERY_TESTS") === "long" ? 3_000 : 300;
const SEED = Deno.env.get("ORRERY_TESTS_SEED") ?? "1";
const RELEASE = Deno.env.get("ORRERY_TESTS_RELEASE") as Release | undefined;

Deno.test("random canvases run the same tasks as on Celery, or raise", {
  ignore: !LANGUAGES.some(({ name }) => name === "python") || !isInstalled("redis-server"),
}, async () => {
  await using redis = await RedisProcess.start();
  await using workspace = await Workspace.create();
  const node = workspace.launch();
  const [python] = await Promise.all([pythonWithTools(), node.ready()]);
  const library = RELEASE ? `${await folderOfRelease(RELEASE)}/sdk/python` : PYTHON;
  const flags = [`--seed=${SEED}`, `--canvases=${CANVASES}`, ...RELEASE ? ["--plain"] : []];
  const report = await run([python, `${PYTHON}/tests/against_celery/compare.py`, ...flags], {
    env: { ORRERY_URL: node.url, REDIS_URL: redis.url, PYTHONPATH: `${library}/src` },
  });
  console.log(report);
});

/** Real Celery with Orrery as its broker. The cases are in sdk/python/tests/with_celery/. */
import { isInstalled } from "../../tools/programs.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { LANGUAGES, PYTHON, pythonWith, run } from "./conformance/languages.ts";

const FOLDER = `${PYTHON}/tests/with_celery`;
const ignore = !LANGUAGES.some(({ name }) => name === "python") || !isInstalled("redis-server");

async function pytest(version: string, files: string[], env: Record<string, string>) {
  await using redis = await RedisProcess.start();
  const python = await pythonWith("python3", [`${FOLDER}/${version}.txt`]);
  return await run([python, "-m", "pytest", "--quiet", "-s", "--tb=short", ...files], {
    cwd: FOLDER,
    env: { ...env, REDIS_URL: redis.url, PYTHONPATH: `${PYTHON}/src` },
  });
}

for (const version of ["oldest", "newest"]) {
  Deno.test(`the ${version} Celery works as on Redis`, { ignore }, async () => {
    await using rig = await ClusterRig.start(["a"]);
    await pytest(version, ["--ignore=test_crashes.py"], { ORRERY_URL: rig.nodes[0]!.process.url });
  });
}

Deno.test("Celery loses no task when processes are killed", { ignore }, async () => {
  await using rig = await ClusterRig.start(["a", "b"]);
  await rig.untilBalanced();
  const [kept, doomed] = [rig.nodes[0]!.process, rig.nodes[1]!.process];
  const env = {
    ORRERY_URL: kept.url,
    DOOMED_URL: doomed.url,
    DOOMED_PID: String(doomed.pid),
    STORE_PID: String(rig.redis.pid),
  };
  console.log(await pytest("newest", ["test_crashes.py"], env));
});

/** Real Celery with Orrery as its broker. The cases are in sdk/python/tests/with_celery/. */
import { hashOfKey } from "../../services/keys/key_ring.ts";
import { isInstalled } from "../../tools/programs.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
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
    const apart = ["crashes", "full_store", "limited_key"];
    await pytest(version, apart.map((name) => `--ignore=test_${name}.py`), {
      ORRERY_URL: rig.nodes[0]!.process.url,
    });
  });
}

Deno.test(
  "Celery's remote control works with a limited key, and its routine isn't audited",
  { ignore },
  async () => {
    const [key, adminKey] = ["k", "a"].map((letter) => letter.repeat(40)) as [string, string];
    const builtIn = [
      ...["accumulate", "backend_cleanup", "chain", "chord", "chord_unlock", "chunks", "group"],
      ...["map", "starmap"],
    ];
    const keys = [{
      name: "admin",
      sha256: hashOfKey(adminKey),
      scopes: ["read", "write", "admin"],
    }, {
      name: "shop",
      sha256: hashOfKey(key),
      scopes: ["read", "write", "work"],
      namespaces: ["shop"],
      handlers: [...builtIn.map((name) => `celery:celery.${name}`), "celery:wait"],
      waitingMax: 1,
    }];
    await using workspace = await Workspace.create({
      config: { security: { keys, audit: "file:audit.log" }, namespaces: { shop: { slots: 1 } } },
    });
    const { url } = await workspace.start();
    const env = { ORRERY_URL: url, ORRERY_KEY: key, ADMIN_KEY: adminKey };
    await pytest("newest", ["test_limited_key.py"], { ...env, AUDIT: workspace.path("audit.log") });
  },
);

Deno.test("Celery's remote control fails clearly on a full Redis", { ignore }, async () => {
  await using rig = await ClusterRig.start(["a"]);
  const env = { ORRERY_URL: rig.nodes[0]!.process.url, STORE_URL: rig.redis.url };
  await pytest("newest", ["test_full_store.py"], env);
});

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

/** The manifests of `deploy/kubernetes`. `image_test.ts` starts nodes with their settings. */
import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { parse, stringify } from "yaml";
import { loadConfig } from "../../config/load.ts";
import { manifestsOf, podEnvironment } from "./manifests.ts";
import { needs, ROOT, run, shipped, tempFolder } from "./shipped.ts";

const MODELS = ["kubernetes-models@5.1.0", "@kubernetes-models/keda@2.0.0"];
/** A line that gives a field a value, unless it only says which thing is meant. */
const SETTING = /^[ -]*(?!(apiVersion|kind|name):)(\{ )?[\w./]+: \S/;

Deno.test("every field of the manifests has its reason beside or above it", () => {
  const files = globSync("kubernetes/*/*.yaml", { cwd: `${ROOT}deploy` });
  assert.ok(files.length > 0);
  for (const file of files) {
    const unexplained = shipped(file).split("\n").filter((line, at, lines) =>
      SETTING.test(line) && !line.includes(" # ") && !/^ *#/.test(lines[at - 1] ?? "")
    );
    assert.deepEqual(unexplained, [], file);
  }
});

Deno.test("a single node's pod is replaced even if it isn't ready", () => {
  const { spec } = parse(shipped("kubernetes/single/statefulset.yaml"));
  assert.deepEqual([spec.podManagementPolicy, spec.replicas], ["Parallel", 1]);
});

Deno.test("a cluster has the name that its environment gives it, or none", () => {
  const manifests = [parse(shipped("kubernetes/cluster/deployment.yaml"))];
  const readFile = () => shipped("kubernetes/cluster/cluster.json");
  for (const name of ["shop-staging", null]) {
    const sources = { "status.podIP": "10.0.0.1", store: "redis://redis", ...name && { name } };
    const loaded = loadConfig({ args: [], env: podEnvironment(manifests, sources), readFile });
    assert.ok(loaded.kind === "config", Deno.inspect(loaded));
    assert.equal(loaded.config.cluster.name, name);
  }
});

Deno.test("the manifests have the types of their APIs", needs("kubectl", "npm"), async () => {
  await using folder = await tempFolder();
  await run(
    ["npm", "install", "--prefix=.", "--ignore-scripts", "--no-audit", ...MODELS],
    folder.path,
  );
  const manifests = await Promise.all(["single", "cluster", "autoscaling"].map(manifestsOf));
  // As literals, in which the compiler also finds unknown fields.
  const source = manifests.flat().map((manifest) => {
    const { apiVersion, kind } = manifest;
    const models = apiVersion.startsWith("keda") ? "@kubernetes-models/keda" : "kubernetes-models";
    const type = `import("${models}/${apiVersion}/${kind}").I${kind}`;
    return `(${JSON.stringify(manifest, null, 1)}) satisfies ${type};`;
  }).join("\n");
  const check = async (text: string) => {
    await Deno.writeTextFile(`${folder.path}/manifests.ts`, text);
    await run([Deno.execPath(), "check", "manifests.ts"], folder.path);
  };
  await check(source);
  const misspelt = source.replace("readinessProbe", "readyProbe").replace(
    "minReplicaCount",
    "least",
  );
  await assert.rejects(check(misspelt), /readyProbe[^]*least/);
});

Deno.test("the scaler counts jobs that more nodes would help", needs("promtool"), async () => {
  const { query } = parse(shipped("kubernetes/autoscaling/scaler.yaml")).spec.triggers[0].metadata;
  /** Two nodes that report the same. */
  const given = (metrics: Readonly<Record<string, number>>, value: number) => ({
    interval: "1m",
    input_series: Object.entries({ slots_running: 10, ...metrics }).flatMap(([name, one]) =>
      ["a", "b"].map((node) => ({
        series: `orrery_${name}{queue="q",instance="${node}"}`,
        values: `${one}`,
      }))
    ),
    promql_expr_test: [{ expr: query, eval_time: "0m", exp_samples: [{ labels: "{}", value }] }],
  });
  const waiting = { queue_depth: 500, queue_paused: 0, slots_taken: 10 };
  const tests = [
    given({}, 20),
    given(waiting, 520),
    given({ ...waiting, queue_concurrency_limit: 1_000 }, 520),
    given({ ...waiting, queue_concurrency_limit: 20 }, 20),
    given({ ...waiting, queue_rate_limit: 5 }, 20),
    given({ ...waiting, queue_paused: 1 }, 20),
    given({ ...waiting, queue_cooldown: 1 }, 20),
    given({ ...waiting, queue_without_handler: 450 }, 70),
  ];
  await using folder = await tempFolder();
  await Deno.writeTextFile(`${folder.path}/test.yml`, stringify({ tests }));
  await run(["promtool", "test", "rules", "test.yml"], folder.path);
});

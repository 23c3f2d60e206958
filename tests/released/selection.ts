/**
 * Selection: which tests of a release use only public interfaces. Their imports decide.
 * @module
 */
import { existsSync } from "node:fs";
import { posix } from "node:path";
import { ts } from "../../tools/rules/deps.ts";
import { matchesAny } from "../../tools/rules/layers.ts";
import { type Stage, TEST_SIDE } from "./stage.ts";

const PUBLIC: readonly string[] = [
  ...["mod.ts", "testing.ts", "handler/define.ts", "gateway/client.ts"],
  ...["sdk/typescript/client.ts", "sdk/typescript/worker.ts"],
  // The command line, in the test's own process.
  ...["cli/execute.ts", "cli/process_world.ts", "cli/commands.ts"],
];

/** What tests take from the product only to set a scene. */
const SCAFFOLDING: readonly string[] = [
  ...["tools/**", "**/deps.ts", "deno.json", "runtime/testing/fast_check.ts"],
  // A node on a virtual clock, to send requests to.
  ...["node/test_node/test_node.ts", "node/test_node/time_keeper.ts", "sim/world/virtual_time.ts"],
  // Keys, and ids that belong to a certain node.
  ...["services/keys/key_ring.ts", "runtime/transport/zmq/key_file.ts"],
  ...["runtime/ids.ts", "runtime/ring/placement.ts"],
  // What a node of an earlier release needs at its start.
  "runtime/version_order.ts",
  // Readers of answers.
  ...["sdk/typescript/client/json_text.ts", "runtime/telemetry/testing/exposition_reader.ts"],
];

/** The other folders have units, pages, manifests, brokers, faults and earlier releases. */
const CANDIDATES: readonly string[] = [
  ...["tests/virtual/**", "tests/node/**", "tests/cluster/**", "tests/sdk/**"],
  ...["tests/databases/django_test.ts", "tests/databases/sql_*"],
  ...["node/test_node/**", "sdk/typescript/**", "cli/**"],
];

/** These take seeds and the table of differences from private modules, but call only `orrery/bullmq`. */
const PUBLIC_ANYWAY: readonly string[] = ["tests/sdk/bullmq/**"];

/** These are about the repository: they lint it, clone it or run its benchmarks. */
const ABOUT_THE_SOURCE: readonly string[] = [
  ...["tests/sdk/conformance/libraries_test.ts", "tests/sdk/conformance/linters_test.ts"],
  ...["tests/sdk/git_install_test.ts", "tests/sdk/package_test.ts", "tests/sdk/wheel_test.ts"],
  "tests/node/bench_load_test.ts",
];

const PRIVATE_IMPORTS = /(?<=^(?:from|import) )orrery[\w.]*\._[\w.]+/gm;

/** The files for `deno test`. Some of them run the tests in Python and Go that need a node. */
export function publicTests({ folder, files }: Stage): string[] {
  const imports = new Map<string, string[]>();
  const isPublic = (test: string) => {
    const reached = new Set([test]);
    for (const path of reached) {
      if (matchesAny(path, [...PUBLIC, ...SCAFFOLDING, ...PUBLIC_ANYWAY])) continue;
      if (!matchesAny(path, TEST_SIDE)) return false;
      if (!imports.has(path)) imports.set(path, importsOf(path, folder));
      for (const one of imports.get(path)!) reached.add(one);
    }
    return true;
  };
  return files.filter((path) => isCandidate(path) && isPublic(path));
}

/** The files that pytest must leave out. Tests with a node may set their scene with private modules, while those exist. */
export function privatePythonTests({ folder, files }: Stage): string[] {
  const exists = (name: string) =>
    existsSync(`${folder}sdk/python/src/${name.replaceAll(".", "/")}.py`);
  return files.filter((path) =>
    matchesAny(path, ["sdk/python/tests/**/test_*.py"]) &&
    Deno.readTextFileSync(folder + path).match(PRIVATE_IMPORTS)?.some((name) =>
      !(path.includes("/with_") && exists(name))
    )
  );
}

/** The files that are left out for their imports. */
export function privateTests(stage: Stage): string[] {
  const taken = publicTests(stage);
  return [
    ...stage.files.filter((path) => isCandidate(path) && !taken.includes(path)),
    ...privatePythonTests(stage),
  ];
}

function isCandidate(path: string): boolean {
  return path.endsWith("_test.ts") && matchesAny(path, CANDIDATES) &&
    !ABOUT_THE_SOURCE.includes(path);
}

/** The files of the repository that it loads. Imports of types load nothing. */
export function importsOf(path: string, folder: string): string[] {
  const text = Deno.readTextFileSync(folder + path).replaceAll(/^import type [^;]*;/gm, "");
  return ts.preProcessFile(text).importedFiles.map(({ fileName }) => fileName)
    .filter((name) => name.startsWith(".")).map((name) => posix.join(path, "..", name));
}

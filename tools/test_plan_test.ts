import assert from "node:assert/strict";
import { CORE_FILES, planCore } from "./core_tests.ts";
import { testFiles, unitTestFiles } from "./test_files.ts";
import {
  HEAVY_SUITES,
  parseAsked,
  planAsked,
  planFiles,
  planQuick,
  planSuite,
  QUICK_FILES,
} from "./test_plan.ts";
import { ALONE_FILES } from "./test_weight.ts";

const FILES = ["actors/job/ending_test.ts", "tests/node/a_test.ts", "tests/node/clustered_test.ts"];
const texts: Record<string, string> = {
  "actors/job/ending_test.ts": 'Deno.test("a lost attempt")',
  "tests/node/a_test.ts": 'Deno.test("a drain")',
  "tests/node/clustered_test.ts": 'Deno.test("a lost node")',
};
const world = { files: FILES, textOf: (file: string) => texts[file] ?? "" };
const unjoined = { files: testFiles(), flags: [], join: (files: readonly string[]) => files };

Deno.test("unit tests and the virtual suite run joined, and each other file by itself", () => {
  const virtual = ["tests/virtual/a_test.ts", "tests/virtual/b_test.ts"];
  const files = ["a_test.ts", "b_test.ts", "tests/node/a_test.ts", ...virtual];
  const planned = { files, flags: [], join: (all: readonly string[]) => [all.join("+")] };
  const quick = planQuick(planned).map(({ args }) => args.at(-1));
  assert.deepEqual(quick.sort(), ["a_test.ts+b_test.ts", ...QUICK_FILES].sort());
  const heavy = HEAVY_SUITES.flatMap((suite) => planSuite(suite, planned));
  assert.deepEqual(heavy.map(({ args }) => args.at(-1)), [
    "tests/node/a_test.ts",
    virtual.join("+"),
  ]);
});

Deno.test("each heavy suite has files and a task", () => {
  const { tasks } = JSON.parse(Deno.readTextFileSync("deno.json"));
  for (const suite of HEAVY_SUITES) {
    const { name } = suite;
    assert.notDeepEqual(planSuite(suite, unjoined), []);
    assert.ok(tasks[`test:${name}`].endsWith(`run_tests.ts --suite=${name}`));
  }
});

Deno.test("every suite is a part of CI: by itself, in `.ci/run all`, and on GitHub", () => {
  const wordsIn = (path: string, lines: RegExp) =>
    Deno.readTextFileSync(path).match(lines)?.join(" ").split(/[ |,]+/).sort();
  const parts = ["gate", "test", "oldest", "newest", ...HEAVY_SUITES.map(({ name }) => name)]
    .sort();
  assert.deepEqual(wordsIn(".ci/run", /(?<=^PARTS=\()[a-z ]+/gm), parts);
  assert.deepEqual(wordsIn(".ci/run", /(?<=^run_part\(\)[^}]*^ {4})[a-z |]+(?=\))/gm), parts);
  assert.deepEqual(wordsIn(".ci/run", /(?<= run_part | --suite=)[a-z ,]+/g), parts);
  assert.deepEqual(wordsIn(".github/workflows/ci.yml", /(?<=^ {10}- )[a-z]+$/gm), parts);
});

Deno.test("every test file is run once: by the test command or by a suite", () => {
  const heavy = HEAVY_SUITES.flatMap((suite) => planSuite(suite, unjoined));
  const run = [...planQuick(unjoined), ...heavy].map(({ args }) => args.at(-1));
  assert.deepEqual(run.sort(), testFiles());
});

Deno.test("the core set has only files that a suite runs in full, each once", () => {
  const heavy = HEAVY_SUITES.flatMap((suite) => planSuite(suite, unjoined));
  const names = planCore([]).map(({ name }) => name);
  assert.deepEqual(names.filter((name) => !heavy.some((run) => run.name === name)), []);
  assert.equal(new Set(names).size, names.length);
  assert.match(Deno.readTextFileSync(".ci/run"), /^run_core\(\)[^}]*^ {2}whole_suite test:core /m);
});

Deno.test("the core set narrows only the conformance tests to one language", () => {
  const narrowed = planCore([]).filter(({ env }) => env?.ORRERY_SDKS === "node");
  assert.deepEqual(
    narrowed.map(({ name }) => name).sort(),
    CORE_FILES["conformance in one language"],
  );
});

Deno.test("the core set or the unit tests have every store's contract", () => {
  const run = [...unitTestFiles(), ...planCore([]).map(({ name }) => name)];
  const contracts = testFiles().filter((file) =>
    /\bstoreContract\(/.test(Deno.readTextFileSync(file))
  );
  assert.notDeepEqual(contracts, []);
  assert.deepEqual(contracts.filter((file) => !run.includes(file)), []);
});

Deno.test("a file's share of the machine follows its nodes", () => {
  const shares = {
    "tests/node/flow_test.ts": 1 / 3,
    "tests/cluster/declared_test.ts": 2 / 3,
    "tests/cluster/kill_test.ts": 1,
    "tests/faults/guarantees_test.ts": 1,
    "tests/databases/postgres_contract_test.ts": 2 / 3,
    "tests/sdk/conformance/deadlines_test.ts": Infinity,
  };
  const runs = planFiles(Object.keys(shares), []);
  assert.deepEqual(Object.fromEntries(runs.map(({ name, cores }) => [name, cores])), shares);
  assert.deepEqual(ALONE_FILES.filter((file) => !testFiles().includes(file)), []);
});

Deno.test("planAsked() matches a word with part of a path, else for part of a test's name", () => {
  const named = (words: readonly string[]) => {
    const { runs, unknown } = planAsked({ words, flags: [] }, world);
    return { runs: runs.map(({ args }) => args.slice(4).join(" ")), unknown };
  };
  assert.deepEqual(named(["cluster"]), { runs: ["tests/node/clustered_test.ts"], unknown: [] });
  assert.deepEqual(named(["./tests/node/a_test.ts"]), {
    runs: ["tests/node/a_test.ts"],
    unknown: [],
  });
  assert.deepEqual(named(["a lost"]), {
    runs: [
      "--filter a lost actors/job/ending_test.ts",
      "--filter a lost tests/node/clustered_test.ts",
    ],
    unknown: [],
  });
  assert.deepEqual(named(["nonsense"]), { runs: [], unknown: ["nonsense"] });
});

Deno.test("parseAsked() passes flags to Deno's runner with their values", () => {
  const args = ["tests/crash_test.ts", "--filter", "SIGKILL", "--fail-fast"];
  assert.deepEqual(parseAsked(args), {
    words: ["tests/crash_test.ts"],
    flags: ["--filter", "SIGKILL", "--fail-fast"],
  });
});

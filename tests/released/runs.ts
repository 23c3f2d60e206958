/**
 * Runs: the processes that run a release's public tests on a stage.
 * @module
 */
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { isInstalled } from "../../tools/programs.ts";
import { matchesAny } from "../../tools/rules/layers.ts";
import { planFiles } from "../../tools/test_plan.ts";
import { pythonWithTools } from "../sdk/conformance/languages.ts";
import { ROOT } from "../support/node_process.ts";
import { type Case, casesOf } from "./cases.ts";
import { privatePythonTests, publicTests } from "./selection.ts";
import { shareFolder, type Stage } from "./stage.ts";
import { unchangedTests } from "./unchanged.ts";

export interface Run {
  /** The path of its tests. */
  readonly name: string;
  readonly command: readonly string[];
  /** Within the stage. */
  readonly cwd?: string;
  /** The files that pytest leaves out. */
  readonly ignored?: readonly string[];
}

/** Ends tests that hang, ms. */
const RUN_MS_MAX = 1_800_000;
/** The tests in each of these folders share a process: loading the product takes longer than most of them. */
const IN_ONE_PROCESS = ["tests/virtual/", "node/test_node/", "sdk/typescript/", "cli/"];

/** What `--short` runs: workflows in all three languages, types, the command line, and jobs over HTTP. */
const SHORT: readonly string[] = [
  ...IN_ONE_PROCESS.map((folder) => `${folder}**`),
  ...["tests/sdk/*_workflows_test.ts", "sdk/python/tests/*"],
  ...[
    "sdk/python/tests/with_node/test_replays.py",
    "sdk/python/tests/with_node/test_step_errors.py",
  ],
  ...["tests/node/cli_test.ts", "tests/node/behaviour/api_test.ts"],
];

interface Choice {
  /** Only the files with one of these in their path run, unless there is none. */
  readonly words: readonly string[];
  readonly isShort: boolean;
  /** These files don't run. */
  readonly without: readonly string[];
}

/** The files of the short form that today's suites run too. */
export function duplicatesOf(stage: Stage): string[] {
  const hidden = privatePythonTests(stage);
  const python = stage.files.filter((path) =>
    matchesAny(path, ["**/test_*.py", "**/type_claims.py"]) && !hidden.includes(path)
  );
  return [...publicTests(stage), ...python].filter((path) => matchesAny(path, SHORT))
    .filter(unchangedTests(stage, ROOT));
}

export async function runsOf(stage: Stage, { words, isShort, without }: Choice): Promise<Run[]> {
  const isAsked = (path: string) =>
    !without.includes(path) && (!isShort || matchesAny(path, SHORT)) &&
    (words.length === 0 || words.some((word) => path.includes(word)));
  const groups = Map.groupBy(
    publicTests(stage).filter(isAsked),
    (path) => IN_ONE_PROCESS.find((folder) => path.startsWith(folder)) ?? path,
  );
  const files = [...groups].map(([name, paths]) => {
    if (!name.endsWith("/")) return name;
    const imports = paths.map((path) => `import "./${path.slice(name.length)}";\n`);
    Deno.writeTextFileSync(`${stage.folder}${name}all_test.ts`, imports.join(""));
    return `${name}all_test.ts`;
  });
  const ignored = [
    ...privatePythonTests(stage),
    ...without.filter((path) => path.endsWith(".py")),
    ...stage.files.filter((path) =>
      isShort && matchesAny(path, ["**/test_*.py"]) && !matchesAny(path, SHORT)
    ),
  ];
  return [
    ...planFiles(files, []).map(({ name, args }) => ({
      name,
      command: [Deno.execPath(), ...args],
    })),
    ...(await pythonRuns(stage)).filter(({ name }) =>
      isAsked(name) && existsSync(stage.folder + name)
    ),
  ].map((run) => ({ ...run, ignored }));
}

/** Those that need no node. */
async function pythonRuns(stage: Stage): Promise<Run[]> {
  if (!isInstalled("python3")) return [];
  const [python, cwd] = [await pythonWithTools(), "sdk/python"];
  // The release's tests with a node would install the same tools again.
  shareFolder(dirname(dirname(python)), stage);
  return [["pytest", "tests/"], ["mypy", "tests/type_claims.py"]].map((args) => ({
    name: `${cwd}/${args[1]}`,
    command: [python, "-m", ...args],
    cwd,
  }));
}

export async function perform(
  { command, cwd = "", ignored = [] }: Run,
  stage: Stage,
): Promise<Case[]> {
  const reports = await Deno.makeTempDir({ prefix: "orrery-released-" });
  const read = (name: string) => Deno.readTextFile(`${reports}/${name}`).catch(() => "");
  const [program, ...args] = command;
  const pytestOptions = [
    `--junitxml=${reports}/pytest.xml`,
    ...ignored.map((path) => `--ignore=${stage.folder}${path}`),
  ];
  // A call that the release refused may be sent now, and must not reach a node at the default address.
  await using noNode = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen() {} },
    () => new Response(null, { status: 404 }),
  );
  const isDeno = program === Deno.execPath();
  try {
    const { success, stdout, stderr } = await new Deno.Command(program!, {
      args: isDeno ? [...args, `--junit-path=${reports}/deno.xml`] : args,
      cwd: stage.folder + cwd,
      env: {
        ...!isDeno && { ORRERY_URL: `http://127.0.0.1:${noNode.addr.port}` },
        NO_COLOR: "1",
        PYTEST_ADDOPTS: pytestOptions.map((one) => `'${one}'`).join(" "),
      },
      stdin: "null",
      signal: AbortSignal.timeout(RUN_MS_MAX),
    }).output();
    if (success && args.includes("mypy")) return [{ name: "its types" }];
    return casesOf({
      success,
      output: new TextDecoder().decode(stdout) + new TextDecoder().decode(stderr),
      denoReport: await read("deno.xml"),
      pytestReport: await read("pytest.xml"),
    });
  } finally {
    await Deno.remove(reports, { recursive: true });
  }
}

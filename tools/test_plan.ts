/**
 * TestPlan: the processes and the order in which test files run.
 *
 * Intuition: unit tests compute, so each of their processes counts for a core. A test with real processes mostly waits
 * for them; each file has a process of its own, and several share a core. Long ones begin first, so that none of them
 * runs alone at the end.
 * @module
 */
import { basename } from "node:path";
import {
  BROKER_PROGRAMS,
  BROWSER_PROGRAMS,
  CLUSTER_PROGRAMS,
  DATABASE_PROGRAMS,
  DEPLOY_PROGRAMS,
  DRILL_PROGRAMS,
  FAULT_PROGRAMS,
  NODE_PROGRAMS,
  type Program,
  SDK_PROGRAMS,
  UPGRADE_PROGRAMS,
} from "./programs.ts";
import { SHORT_RUN_FLAGS } from "./test_suites.ts";
import { ALONE_FILES, countNodes } from "./test_weight.ts";

/** Tests that are too heavy for `deno task test`. */
export interface HeavySuite {
  /** Its files are in `tests/NAME/`, and `deno task test:NAME` runs them. */
  readonly name: string;
  /** How the paths of its files begin, if they are in another suite's folder. */
  readonly prefix?: string;
  /** What it tests, for the line that says that it was skipped. */
  readonly tests: string;
  readonly programs: readonly Program[];
  /** The most files that run at once for each core, if their nodes would allow more: servers that are starved miss their time limits. */
  readonly runsPerCore?: number;
  /** What runs only as root. */
  readonly asRoot?: string;
  /** Its files run together, as unit tests do (`test_suites.ts`). */
  readonly sharesModules?: true;
}

/** Each also has a task in `deno.json` and is a part in `.ci/run` and `.github/workflows/ci.yml`. */
export const HEAVY_SUITES: readonly HeavySuite[] = [
  {
    name: "brokers",
    tests: "Kafka, RabbitMQ and SQS",
    programs: BROKER_PROGRAMS,
  },
  {
    name: "browser",
    tests: "the dashboard, signing in and the manual's site, in a browser",
    programs: BROWSER_PROGRAMS,
  },
  {
    name: "cluster",
    tests: "clusters and their faults, and the kinds of Redis",
    programs: CLUSTER_PROGRAMS,
  },
  {
    name: "databases",
    tests: "PostgreSQL and MongoDB as stores",
    programs: DATABASE_PROGRAMS,
    runsPerCore: 1.5,
  },
  {
    name: "deploy",
    tests: "the image, Kubernetes, proxies, systemd, Jaeger and OpenSearch",
    programs: DEPLOY_PROGRAMS,
    asRoot: "the image",
  },
  {
    name: "drills",
    tests: "broken and lossy links, stray nodes, wrong clocks and a slow store, behind a balancer",
    programs: DRILL_PROGRAMS,
    asRoot: "all drills",
  },
  {
    name: "faults",
    tests: "killed nodes, full disks, hostile handlers, and the long random tests",
    programs: FAULT_PROGRAMS,
  },
  {
    name: "node",
    tests: "the other tests of real nodes, such as sandboxes, packages, TLS, metrics and traces",
    programs: NODE_PROGRAMS,
  },
  {
    name: "sdk",
    tests: "the installed packages, and the clients and workers for Node, Python and Go",
    programs: SDK_PROGRAMS,
    runsPerCore: 2,
  },
  {
    name: "sim",
    prefix: "tests/faults/sim_",
    tests: "the simulator's long runs, and the broken builds that it must detect",
    programs: [],
    runsPerCore: 1,
  },
  {
    name: "upgrades",
    tests: "the data, nodes, clients and workers of earlier releases",
    programs: UPGRADE_PROGRAMS,
    runsPerCore: 1.5,
  },
  {
    name: "virtual",
    tests: "whole nodes on a virtual clock",
    programs: [],
    sharesModules: true,
  },
];

/** The files with real processes that `deno task test` runs, so their suites don't. They cover a job's way through each interface. */
export const QUICK_FILES: readonly string[] = [
  "tests/cluster/kill_test.ts",
  "tests/node/behaviour/api_test.ts",
  "tests/node/behaviour/recovery_test.ts",
  "tests/node/cli_test.ts",
  "tests/node/examples_test.ts",
  "tests/node/worker_library_test.ts",
  "tests/node/workflow_guide_test.ts",
];

/** Tests with real processes mostly wait. */
const NODES_PER_CORE = 3;

/** Long files, those that wait mixed with those that compute; the others follow by name. */
const LONG_ONES: readonly string[] = [
  "tests/sdk/celery_broker_test.ts",
  "tests/browser/flower_test.ts",
  "tests/faults/guarantees_test.ts",
  "tests/faults/sim_hunt_test.ts",
  "tests/faults/sim_traffic_test.ts",
  "tests/faults/sim_sick_test.ts",
  "tests/faults/sim_partial_test.ts",
  "tests/faults/sim_commands_test.ts",
  "tests/faults/sim_probation_test.ts",
  "tests/faults/sim_run_test.ts",
  "tests/upgrades/libraries_test.ts",
  "tests/upgrades/stored_test.ts",
  "tests/upgrades/stored_earlier_test.ts",
  "tests/upgrades/rolling_test.ts",
  "tests/sdk/conformance/conformance_test.ts",
  "tests/sdk/reference/reference_test.ts",
  "tests/databases/mongodb_guarantees_test.ts",
  "tests/databases/postgres_guarantees_test.ts",
  "tests/sdk/generated/generated_test.ts",
  "tests/sdk/git_install_test.ts",
  "tests/sdk/package_test.ts",
  "tests/sdk/wheel_test.ts",
  "tests/sdk/conformance/libraries_test.ts",
  "tests/sdk/reference/rerun/rerun_test.ts",
  "tests/sdk/python_workflows_test.ts",
  "tests/cluster/key_rotation_test.ts",
  "tests/browser/dashboard_test.ts",
  "tests/cluster/store_faults_test.ts",
  "tests/node/handler_reload_test.ts",
  "tests/node/sandboxes_test.ts",
  "tests/node/alerts_test.ts",
  "tests/node/schedule_test.ts",
  "tests/cluster/events_test.ts",
  "tests/node/sla_test.ts",
  "tests/cluster/store_redis_faults_test.ts",
  "tests/cluster/store_redis_kinds_test.ts",
  "tests/node/signals_test.ts",
  "tests/cluster/moves_test.ts",
  "tests/browser/sign_in_test.ts",
  "tests/node/executor_test.ts",
  "tests/cluster/cluster_test.ts",
  "tests/node/terminal_test.ts",
  "tests/cluster/store_redis_cluster_test.ts",
  "tests/cluster/store_redis_tls_test.ts",
  "tests/faults/node_hostile_handlers_test.ts",
  "tests/cluster/transport_process_test.ts",
  "tests/faults/node_kill_test.ts",
  "tests/cluster/store_redis_test.ts",
  "tests/cluster/transport_strangers_test.ts",
  "tests/node/webhooks_test.ts",
  "tests/node/quotas_test.ts",
  "tests/faults/executor_hostile_test.ts",
  "tests/cluster/cut_test.ts",
  "tests/node/unique_test.ts",
  "tests/faults/sim_test.ts",
  "tests/node/span_export_test.ts",
  "tests/node/traces_test.ts",
  "tests/node/worker_library_test.ts",
  "tests/node/waits_test.ts",
  "tests/node/store_sqlite_test.ts",
];

/** One process of Deno's test runner. */
export interface TestRun {
  /** The file, or the common name of several. */
  readonly name: string;
  readonly args: readonly string[];
  /** Further environment variables. */
  readonly env?: Readonly<Record<string, string>>;
  /** Its share of the machine: at most 1, or `Infinity` if it runs alone. */
  readonly cores: number;
}

/** The request: parts of paths or of tests' names, and arguments of Deno's runner. */
export interface Asked {
  readonly words: readonly string[];
  readonly flags: readonly string[];
}

/** Types are checked by `deno task ok`, once for all files. */
const RUNNER = ["test", "--allow-all", "--no-check"] as const;

/** Without a limit on its heap, V8 lets gigabytes of garbage pile up in the tests of large values. */
const UNIT_FLAGS = `${SHORT_RUN_FLAGS},--max-old-space-size=900`;

/** The runner's arguments for the unit tests in these files. */
export function unitTestArguments(files: readonly string[]): readonly string[] {
  return [...RUNNER, UNIT_FLAGS, "--parallel", "--permit-no-files", ...files];
}

/** Separates words from flags. A flag keeps the value that follows it, as in `--filter SIGKILL`. */
export function parseAsked(args: readonly string[]): Asked {
  const words: string[] = [];
  const flags: string[] = [];
  for (let at = 0; at < args.length; at++) {
    const arg = args[at] as string;
    if (!arg.startsWith("-")) words.push(arg);
    else {
      flags.push(arg);
      if (arg === "--filter" && at + 1 < args.length) flags.push(args[++at] as string);
    }
  }
  return { words, flags };
}

/** All test files, and arguments of Deno's runner. */
interface Planned {
  readonly files: readonly string[];
  readonly flags: readonly string[];
  /** Returns the few files that import all of these. */
  readonly join: (files: readonly string[]) => readonly string[];
}

/** The runs of `deno task test`: the files of no suite, and the quick files. */
export function planQuick({ files, flags, join }: Planned): TestRun[] {
  const unit = planJoined(join(files.filter((file) => suiteOf(file) === undefined)), flags);
  const real = planFiles(QUICK_FILES, flags).sort((one, other) => other.cores - one.cores);
  // The last file of unit tests is the longest. It computes while the real processes wait.
  return [...unit.slice(-1), ...real, ...unit.slice(0, -1)];
}

/** The runs of those `files` that belong to this suite, without the quick ones. */
export function planSuite(suite: HeavySuite, { files, flags, join }: Planned): TestRun[] {
  const own = files.filter((file) => suiteOf(file) === suite && !QUICK_FILES.includes(file));
  return suite.sharesModules ? planJoined(join(own), flags) : planFiles(own, flags);
}

function planJoined(joined: readonly string[], flags: readonly string[]): TestRun[] {
  return joined.map((file) => ({
    name: `unit tests (${basename(file, "_test.ts")})`,
    args: [...unitTestArguments([file]), ...flags],
    cores: 1,
  }));
}

/** Undefined for a test beside the code. */
export function suiteOf(file: string): HeavySuite | undefined {
  return HEAVY_SUITES.find(({ prefix }) => prefix !== undefined && file.startsWith(prefix)) ??
    HEAVY_SUITES.find(({ name }) => file.startsWith(`tests/${name}/`));
}

/** A run for each file, the long ones first. */
export function planFiles(files: readonly string[], flags: readonly string[]): TestRun[] {
  const rank = (file: string) => (LONG_ONES.indexOf(file) + 1) || LONG_ONES.length + 1;
  return files.toSorted((one, other) => rank(one) - rank(other) || (one < other ? -1 : 1))
    .map((file) => runOf(file, flags));
}

/**
 * The runs for `words`: each selects the files whose path contains it, or else the tests whose name does. `textOf`
 * reads a file. Words that match nothing are returned as `unknown`.
 */
export function planAsked(
  { words, flags }: Asked,
  { files, textOf }: {
    readonly files: readonly string[];
    readonly textOf: (file: string) => string;
  },
): { readonly runs: readonly TestRun[]; readonly unknown: readonly string[] } {
  const runs = new Map<string, TestRun>();
  const unknown: string[] = [];
  for (const word of words) {
    const path = word.replace(/^\.\//, "");
    const byPath = files.filter((file) => file.includes(path));
    for (const file of byPath) runs.set(file, runOf(file, flags));
    if (byPath.length > 0) continue;
    const byName = files.filter((file) => textOf(file).includes(word));
    if (byName.length === 0) unknown.push(word);
    for (const file of byName) {
      runs.set(`${file} ${word}`, runOf(file, [...flags, "--filter", word]));
    }
  }
  return { runs: [...runs.values()], unknown };
}

function runOf(file: string, flags: readonly string[]): TestRun {
  const cores = ALONE_FILES.includes(file)
    ? Infinity
    : Math.max(countNodes(file) / NODES_PER_CORE, 1 / (suiteOf(file)?.runsPerCore ?? Infinity));
  return { name: file, cores, args: [...RUNNER, "--permit-no-files", ...flags, file] };
}

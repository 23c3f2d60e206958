/**
 * CoreTests: the fixed part of the heavy suites that every commit must pass, besides the gate, `test` and `test:virtual`.
 *
 * It has one example of each kind of test. A new test stays in its suite, unless it is the first of a new kind.
 * @module
 */
import { BROWSER, type Program } from "./programs.ts";
import { planFiles, type TestRun } from "./test_plan.ts";

/** The files of each kind. `deno task test` has the kill, and the contracts of the memory store and of SQLite. */
export const CORE_FILES: Readonly<Record<string, readonly string[]>> = {
  "the main features on a real node": [
    "tests/node/alerts_test.ts",
    "tests/node/behaviour/queues_test.ts",
    "tests/node/behaviour/retries_test.ts",
    "tests/node/client_test.ts",
    "tests/node/flow_test.ts",
    "tests/node/schedule_test.ts",
    "tests/node/waits_test.ts",
  ],
  "a pause": ["tests/cluster/pause_test.ts"],
  "a cut": ["tests/cluster/cut_test.ts"],
  "an outage": ["tests/cluster/store_faults_test.ts"],
  "a full disk": ["tests/faults/node_disk_test.ts"],
  "a sick node": ["tests/cluster/slow_node_test.ts"],
  "whole nodes in the simulator": ["tests/faults/sim_streams_test.ts"],
  "unit tests that compute for long": [
    "tests/faults/flow_properties_test.ts",
    "tests/faults/half_broken_links_test.ts",
    "tests/faults/request_memory_test.ts",
  ],
  "every store's contract": [
    "tests/node/store_sqlite_test.ts",
    "tests/cluster/store_redis_test.ts",
    "tests/cluster/store_redis_cluster_test.ts",
    "tests/cluster/store_upstash_test.ts",
    "tests/databases/postgres_contract_test.ts",
    "tests/databases/mongodb_contract_test.ts",
  ],
  "the data of releases": ["tests/upgrades/stored_test.ts"],
  "a rolling upgrade": ["tests/upgrades/rolling_test.ts"],
  "each library's own tests": [
    "tests/sdk/conformance/libraries_test.ts",
    "tests/sdk/python_workflows_test.ts",
    "tests/sdk/go_workflows_test.ts",
  ],
  "conformance in one language": [
    "tests/sdk/conformance/conformance_test.ts",
    "tests/sdk/conformance/deadlines_test.ts",
  ],
  "the dashboard in a browser": ["tests/browser/dashboard_test.ts"],
  "the manual's site": ["tests/browser/site_test.ts"],
  "an installation of the package": ["tests/sdk/git_install_test.ts"],
};

/** `.ci/run` installs only these. */
export const CORE_PROGRAMS: readonly Program[] = [
  BROWSER,
  { name: "redis-server", package: "redis-server", tests: "clusters, and Redis as the store" },
  { name: "pg_ctlcluster", package: "postgresql", tests: "PostgreSQL as the store" },
  { name: "pgbouncer", package: "pgbouncer", tests: "PostgreSQL as the store" },
  { name: "mongod", tests: "MongoDB as the store" },
  { name: "ip", package: "iproute2", tests: "nodes that lose sight of each other" },
  { name: "git", package: "git", tests: "the rolling upgrade, and the installation" },
  { name: "npm", package: "npm", tests: "the Node library, and the installation" },
  { name: "python3", tests: "the Python library" },
  { name: "go", tests: "the Go library" },
];

/** The runs of `deno task test:core`. */
export function planCore(flags: readonly string[]): TestRun[] {
  const inOneLanguage = CORE_FILES["conformance in one language"] ?? [];
  return planFiles(Object.values(CORE_FILES).flat(), flags).map((run) =>
    inOneLanguage.includes(run.name) ? { ...run, env: { ORRERY_SDKS: "node" } } : run
  );
}

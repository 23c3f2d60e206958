/**
 * Programs: the programs that tests use besides Deno, and their packages.
 *
 * Tests whose program is missing are skipped, and reported.
 * @module
 */
import { findRuntime, programOf, RUNTIMES } from "./runtimes.ts";

/** Tests that need Linux are skipped elsewhere; `portability_test.ts` looks for those that forget to. */
export const IS_LINUX = Deno.build.os === "linux";

/** A program that tests start. */
export interface Program {
  readonly name: string;
  /** Programs that do as well. */
  readonly or?: readonly string[];
  /** The package in Debian; most other systems use the same name. Absent: Debian has none. */
  readonly package?: string;
  /** The tests that need it. */
  readonly tests: string;
}

/** The headless shell opens a page in a third of the processor time that the whole browser takes. */
export const BROWSER = {
  name: "chromium-headless-shell",
  or: ["chromium", "chromium-browser", "google-chrome"],
  package: "chromium-headless-shell",
  tests: "the dashboard in a browser",
} as const satisfies Program;

/** The tests of earlier releases import this too. */
export const RECENT_PYTHON = {
  name: "python3",
  or: ["python3.15"],
  tests: "the app for Django",
} as const satisfies Program;

/** Those of `deno task test`. */
export const PROGRAMS: readonly Program[] = [
  { name: "redis-server", package: "redis-server", tests: "clusters, and Redis as the store" },
];

/** Those of `deno task test:node`. */
export const NODE_PROGRAMS: readonly Program[] = [
  ...PROGRAMS,
  { name: "nginx", package: "nginx", tests: "nodes behind a proxy" },
  {
    name: "openssl",
    package: "openssl",
    tests: "servers with certificates of their own (needs OpenSSL 3, not LibreSSL)",
  },
  { name: "pg_ctlcluster", package: "postgresql", tests: "importing from pg-boss" },
  { name: "promtool", package: "prometheus", tests: "metrics and rules, read by Prometheus" },
  {
    name: "prometheus-alertmanager",
    package: "prometheus-alertmanager",
    tests: "alerts, taken by Alertmanager",
  },
];

/** Those of `deno task test:browser`. */
export const BROWSER_PROGRAMS: readonly Program[] = [
  BROWSER,
  { name: "redis-server", package: "redis-server", tests: "the dashboard of a cluster" },
  { name: "nginx", package: "nginx", tests: "the dashboard behind a proxy" },
  { name: "openssl", package: "openssl", tests: "signing in" },
  { name: "python3", tests: "Flower" },
];

/** Those of `deno task test:faults`. */
export const FAULT_PROGRAMS: readonly Program[] = [
  { name: "redis-server", package: "redis-server", tests: "the random tests on Redis" },
];

/** Those of `deno task test:upgrades`. */
export const UPGRADE_PROGRAMS: readonly Program[] = [
  { name: "git", package: "git", tests: "rolling upgrades" },
  { name: "redis-server", package: "redis-server", tests: "Redis of earlier releases" },
  { name: "pg_ctlcluster", package: "postgresql", tests: "PostgreSQL of earlier releases" },
  { name: "pgbouncer", package: "pgbouncer", tests: "PostgreSQL of earlier releases" },
  { name: "mongod", tests: "MongoDB of earlier releases" },
  { name: "node", package: "nodejs", tests: "the Node library of earlier releases" },
  {
    name: "python3",
    tests: "the Python library of earlier releases",
  },
  { name: "go", tests: "the Go library of earlier releases" },
  { name: "nginx", package: "nginx", tests: "programs of 0.5.0 behind a proxy" },
];

/** Those of `deno task test:cluster`. */
export const CLUSTER_PROGRAMS: readonly Program[] = [
  { name: "redis-server", package: "redis-server", tests: "all tests of clusters and of Redis" },
  { name: "nginx", package: "nginx", tests: "workers behind a proxy" },
  { name: "openssl", package: "openssl", tests: "Redis with TLS" },
  { name: "ip", package: "iproute2", tests: "nodes that lose sight of each other" },
];

/** Those that every drill's cluster needs. */
export const SITE_PROGRAMS: readonly Program[] = [
  { name: "redis-server", package: "redis-server", tests: "all drills" },
  { name: "pg_ctlcluster", package: "postgresql", tests: "all drills" },
  { name: "haproxy", package: "haproxy", tests: "all drills" },
  { name: "ip", package: "iproute2", tests: "all drills" },
  { name: "nft", package: "nftables", tests: "all drills" },
  { name: "faketime", package: "faketime", tests: "all drills" },
  { name: "mongod", tests: "all drills" },
  { name: "vde_switch", package: "vde-switch", tests: "all drills" },
  { name: "wirefilter", package: "vde-wirefilter", tests: "all drills" },
];

/** Those of `deno task test:drills`. */
export const DRILL_PROGRAMS: readonly Program[] = [
  ...SITE_PROGRAMS,
  { name: "pgbouncer", package: "pgbouncer", tests: "the keepalives of PgBouncer" },
  { name: "node", package: "nodejs", tests: "the Node client at a silent host" },
  {
    name: "python3",
    tests: "the Python client at a silent host",
  },
  { name: "go", tests: "the Go client at a silent host" },
];

/** Those of `deno task test:databases`. */
export const DATABASE_PROGRAMS: readonly Program[] = [
  { name: "pg_ctlcluster", package: "postgresql", tests: "PostgreSQL as the store" },
  { name: "pgbouncer", package: "pgbouncer", tests: "PostgreSQL as the store" },
  { name: "ip", package: "iproute2", tests: "nodes on several machines" },
  { name: "mongod", tests: "MongoDB as the store" },
  { name: "openssl", package: "openssl", tests: "databases with TLS" },
  { name: "redis-server", package: "redis-server", tests: "copies between stores" },
  { name: "python3", tests: "jobs from SQL with psycopg, and Django" },
  { name: "go", tests: "jobs from SQL with database/sql" },
];

/** Those of `deno task test:deploy`. */
export const DEPLOY_PROGRAMS = [
  BROWSER,
  { name: "buildah", package: "buildah", tests: "the image" },
  { name: "mmdebstrap", package: "mmdebstrap", tests: "the image" },
  { name: "dnsmasq", package: "dnsmasq-base", tests: "the image" },
  { name: "ip", package: "iproute2", tests: "the image" },
  { name: "npm", package: "npm", tests: "the image, and the Kubernetes manifests" },
  { name: "docker-compose", tests: "the Compose file" },
  { name: "kubectl", tests: "the image, and the Kubernetes manifests" },
  { name: "promtool", package: "prometheus", tests: "the autoscaler's query" },
  { name: "nginx", package: "nginx", tests: "nodes behind a proxy" },
  { name: "openssl", package: "openssl", tests: "nodes behind a proxy" },
  { name: "redis-server", package: "redis-server", tests: "clusters" },
  { name: "systemd-analyze", package: "systemd", tests: "the systemd unit" },
  { name: "logrotate", package: "logrotate", tests: "rotating the audit log" },
  { name: "jaeger", tests: "traces in Jaeger" },
  { name: "opensearch", tests: "logs in OpenSearch" },
  { name: "java", tests: "logs in OpenSearch" },
  { name: "curl", package: "curl", tests: "logs in OpenSearch" },
] as const satisfies readonly Program[];

/** Those of `deno task test:sdk`. */
export const SDK_PROGRAMS: readonly Program[] = [
  { name: "redis-server", package: "redis-server", tests: "the conformance of all languages" },
  { name: "node", package: "nodejs", tests: "the Node library" },
  { name: "git", package: "git", tests: "packing and installing" },
  { name: "python3", tests: "the Python library" },
  { name: "go", tests: "the Go library" },
  { name: "javac", tests: "generated clients" },
  { name: "mvn", package: "maven", tests: "generated clients" },
  ...RUNTIMES.map((runtime) => ({
    name: programOf(runtime),
    tests: `the installed packages on ${runtime.title} ${runtime.version}`,
  })),
];

/** Those of `deno task test:brokers`. The two for Java start it with a server's jars; .ci/run writes them. */
export const BROKER_PROGRAMS: readonly Program[] = [
  { name: "kafka-java", tests: "Kafka" },
  { name: "rabbitmq-server", tests: "RabbitMQ" },
  { name: "elasticmq-java", tests: "SQS" },
  { name: "openssl", package: "openssl", tests: "all brokers, with TLS" },
  { name: "redis-server", package: "redis-server", tests: "Kafka with three nodes" },
];

/** Tells whether a program is on the path. */
export function isInstalled(name: string, path?: string): boolean {
  const runtime = RUNTIMES.find((one) => programOf(one) === name);
  const file = runtime ? findRuntime(runtime, path) : findProgram(name, path);
  return file !== undefined && (name !== "openssl" || isRecentOpenSsl(file));
}

/** The `openssl` of macOS is LibreSSL, whose `req` can't sign with an authority. Nor can OpenSSL before 3. */
function isRecentOpenSsl(file: string): boolean {
  const { stdout } = new Deno.Command(file, { args: ["version"] }).outputSync();
  return /^OpenSSL [3-9]/.test(new TextDecoder().decode(stdout));
}

/** The file of a program on the path. */
export function findProgram(name: string, path = Deno.env.get("PATH") ?? ""): string | undefined {
  return path.split(":").map((folder) => `${folder}/${name}`).find((file) => {
    try {
      return Deno.statSync(file).isFile;
    } catch {
      return false;
    }
  });
}

/** A line for each program that `has` doesn't find, with the tests that are skipped. */
export function skippedParts(
  has: (name: string) => boolean = isInstalled,
  programs: readonly Program[] = PROGRAMS,
): string[] {
  const missing = programs.filter(({ name, or = [] }) => ![name, ...or].some((one) => has(one)));
  const packages = missing.flatMap((one) => one.package ?? []);
  return [
    ...missing.map(({ name, tests }) => `skipped without ${name}: ${tests}`),
    ...packages.length > 0 ? [`to run them on Debian: apt-get install ${packages.join(" ")}`] : [],
  ];
}

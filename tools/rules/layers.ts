/**
 * Layers: who may import whom, and which files are pure cores. The one table of the gate's
 * import-direction check; a new folder needs a line here.
 *
 * Patterns: `*` is any part of a name, `**` any number of folders. The first row that matches a
 * file is its row.
 * @module
 */

/** One row: the files it is about and what they may import from this repository. */
export interface Layer {
  readonly name: string;
  readonly files: readonly string[];
  readonly mayImport: readonly string[];
}

/** What the rest of the program may see of the runtime: its vocabulary and its ports. */
const SURFACE: readonly string[] = [
  "runtime/*.ts",
  "runtime/memory/**",
  "runtime/actor/*.ts",
  "runtime/cluster/nodes_driver.ts",
  "runtime/cluster/peer.ts",
  "runtime/files/*.ts",
  "runtime/http/*.ts",
  "runtime/json/*.ts",
  "runtime/roster/participation_driver.ts",
  "runtime/roster/session_notes.ts",
  "runtime/secrets/*.ts",
  "runtime/store/port.ts",
  "runtime/store/cursor.ts",
  "runtime/store/inbox.ts",
  "runtime/store/kinds.ts",
  "runtime/system/actor_system.ts",
  "runtime/wakeups/wake_admission.ts",
];
/** For those with side effects of their own. */
const LOG = "runtime/telemetry/log.ts";
/** What keeps secrets from whatever leaves the program. */
const REDACT = "runtime/telemetry/redact.ts";
const DEPS = "deps.ts";
/** The types of a handler, which depend on nothing else here. */
const DEFINITIONS = "handler/define.ts";

/** The table. */
export const LAYERS: readonly Layer[] = [
  { name: "tests", files: ["**/*_test.ts", "tests/**"], mayImport: ["**"] },
  { name: "test support", files: ["**/testing/**"], mayImport: ["**"] },
  { name: "third-party imports", files: ["**/deps.ts"], mayImport: [] },
  { name: "runtime", files: ["runtime/**"], mayImport: ["runtime/**", DEPS, "deno.json"] },
  {
    name: "executor",
    files: ["executor/**"],
    mayImport: [
      ...SURFACE,
      LOG,
      REDACT,
      "runtime/telemetry/traces/host_variables.ts",
      "executor/**",
      "handler/**",
      "dispatch/executor.ts",
      "actors/**",
      DEPS,
    ],
  },
  {
    name: "definitions of handlers",
    files: [DEFINITIONS],
    mayImport: ["handler/standard_schema.ts", "sdk/typescript/client/handler_types.ts"],
  },
  {
    name: "handlers' context",
    files: ["handler/**"],
    mayImport: [...SURFACE, REDACT, "handler/**", "actors/job/**"],
  },
  {
    name: "host of actors",
    files: ["actors/host_driver.ts"],
    mayImport: ["runtime/**", "actors/**"],
  },
  { name: "actors", files: ["actors/**"], mayImport: [...SURFACE, DEFINITIONS, "actors/**"] },
  {
    name: "dispatch",
    files: ["dispatch/**"],
    mayImport: [...SURFACE, DEFINITIONS, "actors/**", "dispatch/**"],
  },
  {
    name: "worker library",
    files: ["sdk/typescript/worker.ts", "sdk/typescript/worker/**", "sdk/typescript/trial/**"],
    // The packages get what it shares with the server as a bundle.
    mayImport: [
      "sdk/**",
      "handler/**",
      "actors/job/attempt/*.ts",
      "actors/job/retry_after.ts",
      "actors/job/submitting/submit_call.ts",
      "actors/job/submitting/submit_order.ts",
      "runtime/*.ts",
      "runtime/memory/**",
      "mod.ts",
    ],
  },
  {
    name: "BullMQ's classes",
    files: ["sdk/typescript/bullmq.ts", "sdk/typescript/bullmq/**"],
    // (bullmq.B1)
    mayImport: [
      "handler/attempt/real_timer.ts",
      "handler/attempt/running_attempt.ts",
      "runtime/cut.ts",
      "runtime/environment_driver.ts",
      "runtime/version.ts",
      "sdk/typescript/bullmq/**",
      "sdk/typescript/client.ts",
      "sdk/typescript/client/handler_types.ts",
      "sdk/typescript/foreign.ts",
      "sdk/typescript/worker.ts",
    ],
  },
  {
    name: "client",
    files: ["sdk/**"],
    mayImport: [
      "sdk/**",
      "handler/attempt/declared.ts",
      "handler/attempt/item_options.ts",
      "handler/attempt/json_writer.ts",
      "handler/attempt/names.ts",
      "handler/attempt/sent_signal.ts",
      "handler/attempt/plain_value.ts",
      "runtime/arguments.ts",
      "runtime/cut.ts",
      "runtime/environment_driver.ts",
      "runtime/json/values.ts",
      "runtime/whole_delay.ts",
    ],
  },
  {
    name: "imported files",
    files: ["services/import/**"],
    mayImport: [...SURFACE, "actors/**", "services/**", "sdk/**"],
  },
  {
    name: "brokers",
    files: ["services/brokers/**"],
    mayImport: [...SURFACE, LOG, DEFINITIONS, "actors/**", "services/**", DEPS],
  },
  {
    name: "services",
    files: ["services/**"],
    mayImport: [
      ...SURFACE,
      LOG,
      DEFINITIONS,
      "actors/**",
      "dispatch/**",
      "handler/steps/items.ts",
      "services/**",
      "runtime/ring/hash.ts",
    ],
  },
  {
    name: "dashboard",
    files: ["dashboard/**"],
    mayImport: ["dashboard/**", "runtime/ring/hash.ts", "sdk/typescript/client/api_types.ts"],
  },
  {
    name: "command line",
    files: ["cli/**", "gateway/cli.ts"],
    mayImport: [
      ...SURFACE,
      "runtime/transport/zmq/key_file.ts",
      "runtime/store/redis/link/single_url.ts",
      "runtime/store/sqlite/store_file.ts",
      "actors/calendar/*.ts",
      "actors/schedule/recurrence/*.ts",
      "services/**",
      "gateway/jobs/submit/rehearsal.ts",
      "sdk/**",
      "cli/**",
      "deno.json",
    ],
  },
  {
    name: "gateway",
    files: ["gateway/**"],
    mayImport: [
      ...SURFACE,
      LOG,
      REDACT,
      "actors/**",
      "config/alerts/*.ts",
      "config/event_filter.ts",
      "dispatch/executor.ts",
      "dispatch/workers/limits.ts",
      "dispatch/workers/protocol.ts",
      "runtime/ring/hash.ts",
      "dashboard/assets.ts",
      "sdk/**",
      "gateway/**",
      "services/**",
      DEPS,
      "deno.json",
    ],
  },
  {
    name: "configuration",
    files: ["config/**"],
    mayImport: [
      ...SURFACE,
      "config/**",
      "actors/job/value_limit.ts",
      "actors/alert/event.ts",
      "actors/api_key/scopes.ts",
      "actors/queue/namespaces.ts",
      "actors/queue/weight.ts",
      "actors/calendar/*.ts",
      "actors/schedule/recurrence/zone.ts",
      DEPS,
    ],
  },
  {
    name: "tools",
    files: ["tools/**"],
    mayImport: [
      "tools/**",
      "actors/job/default_options.ts",
      "actors/job/unknown_fields.ts",
      "config/**",
      "cli/commands.ts",
      "gateway/docs/*.ts",
      "gateway/testing/setup.ts",
      "node/log_events.ts",
      "node/metrics/testing/every_metric.ts",
    ],
  },
  {
    name: "examples",
    files: ["examples/handlers/**"],
    mayImport: ["examples/**"],
  },
  {
    name: "composition",
    files: ["*.ts", "node/**", "sim/**", "bench/**", "examples/**"],
    mayImport: ["**"],
  },
];

/** Files that may import third parties by name: the `deps.ts` files, a file that imports only types, and what finds a
 * package's files. Other code of hosts and workers runs among the packages of handlers, and imports none. */
export const THIRD_PARTY_IMPORTERS: readonly string[] = [
  "**/deps.ts",
  "handler/attempt/otel_spans.ts",
  "runtime/transport/zmq/library.ts",
];
/** What tests may import by name: third parties of their own, and what handlers of users import: Orrery, spans. */
export const TEST_ONLY_IMPORTS: readonly string[] = [
  "fast-check",
  "p-limit",
  "p-map",
  "yaml",
  "@opentelemetry/api",
  "axe-core",
];
/** This program's own name, by which handlers import what it offers them. */
export const OWN_NAME = "orrery";

/** Where cores live… */
export const CORES: readonly string[] = [
  "runtime/**",
  "actors/**",
  "dispatch/**",
  DEFINITIONS,
  "handler/standard_schema.ts",
  "config/**",
  "sdk/typescript/client/handler_types.ts",
];
/** …and which files there are not cores: drivers, which turn a core's effects into deeds. */
export const DRIVERS: readonly string[] = [
  "**/*_driver.ts",
  "**/testing/**",
  "actors/feature.ts",
  "actors/features.ts",
  "actors/*/feature.ts",
  "actors/*/cache.ts",
  "actors/*/service.ts",
  "runtime/version.ts",
  "runtime/async.ts",
  "runtime/store/memory*.ts",
  "runtime/store/faulty*.ts",
  "runtime/store/*/**",
  "runtime/store/contract.ts",
  "runtime/system/**",
  "runtime/telemetry/**",
  "runtime/transport/memory.ts",
  "runtime/transport/contract.ts",
  "runtime/transport/zmq/**",
  "runtime/http/**",
];
/** Files among the drivers' folders that are cores all the same. */
export const CORES_AMONG_DRIVERS: readonly string[] = [
  "runtime/system/actor_system.ts",
  "runtime/store/*/kind.ts",
];

/** Cores that may import `deps.ts`: schemas are made of a library's values. */
export const CORES_WITH_THIRD_PARTIES: readonly string[] = ["config/**"];

/** Every pattern above. */
export const PATTERNS: readonly string[] = [
  ...LAYERS.flatMap(({ files, mayImport }) => [...files, ...mayImport]),
  ...[THIRD_PARTY_IMPORTERS, CORES, DRIVERS, CORES_AMONG_DRIVERS, CORES_WITH_THIRD_PARTIES].flat(),
];

/** Tells whether `path` matches any of `patterns`. */
export function matchesAny(path: string, patterns: readonly string[]): boolean {
  return patterns.some((pattern) => compile(pattern).test(path));
}

const compiled = new Map<string, RegExp>();

function compile(pattern: string): RegExp {
  let expression = compiled.get(pattern);
  if (expression === undefined) {
    const source = pattern
      .replace(/[.+^${}()|[\]\\]/g, "\\$&")
      .replace(
        /\*\*\/|\*\*|\*/g,
        (star) => star === "*" ? "[^/]*" : star === "**" ? ".*" : "(.*/)?",
      );
    expression = new RegExp(`^${source}$`);
    compiled.set(pattern, expression);
  }
  return expression;
}

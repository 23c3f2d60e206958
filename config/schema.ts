/**
 * Schema: every field of `cluster.json`, its default and its bounds.
 *
 * Each section is checked by itself, so that a mistake in one doesn't hide those in another; relations between sections
 * are in `relations.ts`. Unknown fields are refused everywhere. Durations are converted to ms, under a name that says
 * so.
 * @module
 */
import { eventFilterShape } from "./event_filter.ts";
import { z } from "../deps.ts";
import { BUDGET_MIB_DEFAULT } from "../runtime/memory/budget.ts";
import { SMALL_VALUE_BYTES_MAX, VALUE_BYTES_MAX } from "../actors/job/value_limit.ts";
import { WEIGHT_MAX, WEIGHT_RULE } from "../actors/queue/weight.ts";
import { channels } from "./alerts/channels.ts";
import { rules } from "./alerts/rules.ts";
import { connections, sources } from "./brokers.ts";
import { hosts } from "./hosts.ts";
import { jobs } from "./jobs.ts";
import { PROCESSES_MAX } from "./limits.ts";
import { security } from "./security.ts";
import { nodeTls, storeCredentials } from "./security/tls.ts";
import { namespaces } from "./teams/namespaces.ts";
import { secrets } from "./teams/secrets.ts";
import { duration, endpoint, field, name, peer, rate, storeUrl, traceUrl } from "./values.ts";
import {
  DEFAULTS,
  defaultsRule,
  LATE_RESULTS_RULE,
  NO_TIMEOUT,
  STRICT_RULE,
} from "../runtime/defaults.ts";

const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;

const defaultsName = z.enum([DEFAULTS], { error: ({ input }) => defaultsRule(input) });
const defaults = field(defaultsName.nullable().default(null), {
  description:
    'Sets `handlers.idleTimeout` to "10m", unless you set that yourself. It is refused beside `handlers.timeout`.',
  deprecated: true,
});

function timeLimit() {
  return z.union([z.enum([NO_TIMEOUT]), duration({ minMs: 1, maxMs: 7 * DAY_MS })], {
    error: 'must be a duration of up to 7 days, such as "10m", or "none"',
  }).prefault(NO_TIMEOUT);
}

const node = z.strictObject({
  id: field(name().default("a"), {
    description:
      "The node's name in logs, attempts and metrics. Without it, the nodes of a cluster " +
      "choose different ones; see docs/reference/cluster.md.",
    relation: "Unique in a cluster.",
  }),
  http: field(endpoint().prefault("127.0.0.1:8080"), {
    description:
      "Where the API listens; without the role `gateway`, only health and metrics. Port 0 chooses a free one.",
    relation:
      "An address beyond loopback needs `security.keys`, `security.jwt`, `security.oidc` or " +
      "`security.insecure`.",
  }),
  tls: nodeTls,
  hosts: field(hosts().prefault([]), {
    description:
      "Additional host names of the API, for use behind a proxy. One can be the public URL, " +
      "such as `https://example.com/orrery`.",
    relation:
      "Use the same value on all nodes behind one proxy. A name beyond loopback needs keys, " +
      "an identity provider or `security.insecure`.",
  }),
  peer: field(peer().nullable().prefault("auto"), {
    description:
      "The address to listen on for other nodes, such as `0.0.0.0:7400`. null or `none`: a " +
      "single node. `auto`: a free port on loopback, but a single node on SQLite, or if the API " +
      "needs keys and `security.curve` isn't set.",
    relation:
      "An address needs Redis, PostgreSQL or MongoDB as the store, and `security.curve` if other machines can reach it.",
  }),
  advertise: field(endpoint().nullable().prefault(null), {
    description: "The address to give to other nodes instead of `node.peer`, as behind NAT.",
    relation: "Needs an address in `node.peer`.",
  }),
  seeds: field(z.array(endpoint()).max(64).prefault([]), {
    description: "Addresses of nodes to join, besides those that the store lists.",
    relation: "Seeds beyond loopback need an address in `node.peer`.",
  }),
  roles: field(z.array(z.enum(["gateway", "worker"])).min(1).default(["gateway", "worker"]), {
    description: "`gateway` answers the API; `worker` owns shards and runs jobs.",
    relation: "A single node has both roles.",
  }),
  weight: field(z.number().min(0.1).max(100).default(1), {
    description: "The node's share of the shards relative to other nodes with the role `worker`.",
  }),
  excludeWhenSlow: field(z.boolean().default(true), {
    description:
      "While this node is far slower than the other nodes, they get its shards and new work. " +
      "The node finishes the attempts that it has begun.",
    relation:
      "Turn it off for a node that is 100 ms or more from the store or the others on purpose.",
  }),
  slots: field(z.int().min(1).max(8_000).default(100), {
    description: "How many jobs the node runs at once. Jobs at remote workers don't count.",
    unit: "jobs",
    relation: "`queues.*.concurrency` limits individual queues.",
  }),
  memoryBudgetMiB: field(z.int().min(8).max(16_384).default(BUDGET_MIB_DEFAULT), {
    description:
      "How much of large request bodies, answers, payloads and stored steps the node holds at once. " +
      "Beyond it, requests and jobs wait; see docs/reference/capacity.md.",
    unit: "MiB",
  }),
  processes: field(
    z.union([z.literal("auto"), z.int().min(1).max(PROCESSES_MAX)], {
      error: `must be auto, or a number from 1 to ${PROCESSES_MAX}`,
    }).default(1),
    {
      description: "How many nodes to start, on one HTTP port; `auto`: one for each core.",
      relation: "Several nodes need a store other than SQLite. Each has its own `node.slots`. If " +
        "`node.peer` names a port, they use the ports from there upwards.",
    },
  ),
}).prefault({});

const cluster = z.strictObject({
  name: field(name().nullable().default(null), {
    description:
      "The cluster's name, such as `shop-production`. The store records it, and then refuses nodes " +
      "with another name or none; see docs/reference/cluster-identity.md.",
    relation: "Use the same value on all nodes, and another in each environment.",
  }),
}).prefault({});

const store = z.strictObject({
  url: field(storeUrl().default("sqlite:./data/orrery.db"), {
    description:
      "Where jobs are stored: `sqlite:PATH`, or a server that several nodes can share: `redis://…`, `redis-sentinel://…` or `redis-cluster://…`, with `rediss` for TLS, `postgres://…`, `mongodb://…` or `mongodb+srv://…`; see docs/stores.md.",
  }),
  ...storeCredentials,
  durability: field(z.enum(["auto", "local", "replicated"]).default("auto"), {
    description:
      "When a write counts as done. `auto`: with Sentinels or a Redis Cluster, when the replicas " +
      "that could be promoted have it; otherwise as `local`. `local`: when the store has " +
      "committed it. `replicated`: never without a replica; see docs/reference/stores.md.",
    relation: "`replicated` needs Redis or PostgreSQL with a replica.",
  }),
  groups: field(z.int().min(1).max(64).default(1), {
    description:
      "Storage groups, which spread shards over the primaries of a Redis Cluster; best a multiple of their number. Can't be changed later.",
    unit: "groups",
    relation: "Needs Redis. Use the same value on all nodes.",
  }),
  acceptDataLoss: field(z.boolean().default(false), {
    description:
      "Use a server that says it can lose accepted jobs: a Redis with neither an append-only file " +
      "nor a replica, one that evicts keys, or a PostgreSQL with `synchronous_commit` off; see docs/stores.md.",
    relation: "Needs Redis or PostgreSQL.",
  }),
}).prefault({});

const shards = field(z.int().min(1).max(16_384).default(256), {
  description: "Number of shards that jobs are divided into. Can't be changed later.",
  unit: "shards",
});

const grant = z.union([z.boolean(), z.array(z.string().min(1))]).optional();

const handlers = z.strictObject({
  dir: field(z.string().min(1).nullable().default(null), {
    description:
      "Folder of handler files, relative to where the node is started; null: `handlers` or, if that doesn't exist, `examples/handlers`.",
  }),
  permissionsCap: field(
    z.strictObject({
      net: grant,
      read: grant,
      write: grant,
      env: grant,
      run: grant,
      ffi: grant,
      sys: grant,
      import: grant,
    }).nullable().default(null),
    {
      description:
        "The maximum permissions that a handler can get, for each kind: true, false or a " +
        "list. A kind that is left out is denied. null: handlers get the permissions that they declare.",
      relation: "With a cap, inline handlers are refused unless `handlers.inline` names them.",
    },
  ),
  inline: field(z.array(z.string().min(1)).default([]), {
    description: "Handlers that may run inside the node's process despite a cap.",
    relation: "Only matters with `handlers.permissionsCap`.",
  }),
  strict: field(z.literal(true, STRICT_RULE).default(true), {
    description: "Has no effect, because every handler is strict.",
    deprecated: true,
  }),
  timeout: field(timeLimit(), {
    description: "The timeout of the folder's handlers that don't set one.",
    unit: "duration",
  }),
  idleTimeout: field(timeLimit(), {
    description:
      "Ends an attempt that has stored no step, checkpoint, cursor or progress for this long, " +
      "unless its handler or job sets a `timeout` or an `idleTimeout`.",
    unit: "duration",
  }),
  dropLateResults: field(z.literal(true, LATE_RESULTS_RULE).optional(), {
    description: "Has no effect, because late results that may be incomplete are always dropped.",
    deprecated: true,
  }),
}).prefault({}).transform(({ timeout, idleTimeout, ...rest }) => ({
  ...rest,
  timeoutMs: timeout === NO_TIMEOUT ? null : timeout,
  idleTimeoutMs: idleTimeout === NO_TIMEOUT ? null : idleTimeout,
}));

const executors = z.strictObject({
  workers: field(z.int().min(1).max(64).default(2), {
    description:
      "The number of sandboxes shared by handlers with the same permissions. An odd number " +
      "above 1 is rounded up to an even one.",
    unit: "sandboxes",
  }),
  dedicatedWorkers: field(z.int().min(1).max(4_096).default(32), {
    description:
      "The maximum number of dedicated sandboxes for at-most-once jobs, and separately for " +
      "handlers that block their sandbox. Further jobs wait, but each handler can always run " +
      "one.",
    unit: "sandboxes",
  }),
  heapMiB: field(z.int().min(64).max(65_536).default(512), {
    description: "Memory limit per sandbox. An attempt that needs more fails.",
    unit: "MiB",
  }),
  command: z.strictObject({
    allow: field(z.array(z.string().min(1)).default([]), {
      description: "Programs that `command` jobs may run, as in `argv[0]`.",
    }),
  }).prefault({}),
  http: z.strictObject({
    allowPrivate: field(z.boolean().default(false), {
      description: "Allow `http` jobs to call private and loopback addresses.",
    }),
  }).prefault({}),
}).prefault({});

const concurrency = z.int().min(1).max(100_000).nullable().default(null);

const queue = z.strictObject({
  concurrency: field(concurrency, {
    description:
      "The maximum number of the queue's jobs running at once across all nodes; null: no " +
      "limit. The API can override it.",
    unit: "jobs",
    relation: "Use the same `queues` on all nodes.",
  }),
  rate: field(rate(), {
    description:
      "Rate limit across all nodes: at most `limit` job starts in any period `per`; null: no " +
      "limit.",
  }),
  weight: field(z.int(WEIGHT_RULE).min(1, WEIGHT_RULE).max(WEIGHT_MAX, WEIGHT_RULE).default(1), {
    description:
      "While jobs wait for slots, the queue gets this many turns for each turn of a queue of weight 1.",
  }),
  perKey: z.strictObject({
    concurrency: field(concurrency, {
      description:
        "The maximum number of the queue's jobs with the same `concurrencyKey` running at once; " +
        "null: no limit.",
      unit: "jobs",
    }),
    rate: field(rate(), {
      description:
        "A rate limit on job starts, for each `concurrencyKey` separately; null: no limit.",
    }),
    ordered: field(z.boolean().default(false), {
      description:
        "The jobs of each `concurrencyKey` run one at a time, in the order in which they were accepted.",
    }),
    inherit: field(z.boolean().optional().meta({ default: true }), {
      description: "A job that a handler calls or submits into this queue gets its parent's " +
        "`concurrencyKey`, unless the call or the new job's handler names a key.",
    }),
  }).prefault({}),
  keys: z.record(
    z.string().regex(/^[A-Za-z0-9._:@/~+=-]+$/),
    z.strictObject({
      concurrency: field(concurrency, {
        description: "The limit for this concurrency key only; null: use `perKey`.",
        unit: "jobs",
      }),
      rate: field(rate(), {
        description: "The limit for this concurrency key only; null: use `perKey`.",
      }),
    }),
  ).prefault({}),
});

const queues = z.record(name(), queue).prefault({ default: {} });

const tenants = z.strictObject({
  concurrency: field(concurrency, {
    description:
      "The maximum number of jobs with the same `concurrencyKey` running at once, in all queues " +
      "together; null: no limit. The API can override it, for all tenants or for one.",
    unit: "jobs",
    relation: "Use the same `tenants` on all nodes.",
  }),
  rate: field(rate(), {
    description:
      "A rate limit on the job starts of each `concurrencyKey`, in all queues together; null: no limit.",
  }),
}).prefault({});

const calendarFile = z.union([
  z.string().min(1),
  z.strictObject({ file: z.string().min(1), ...eventFilterShape }),
]);

const calendars = field(z.record(name(), calendarFile).default({}), {
  description:
    "Files with dates that schedules can exclude, by the calendar's name: a path, or `{file, include, exclude}`.",
  relation: "Use the same value on all nodes.",
});

const schedules = z.strictObject({
  pauseUndeclared: field(
    z.enum(["removed", "always"], `must be "removed" or "always" (see docs/upgrades.md)`).default(
      "removed",
    ),
    {
      description:
        "When to pause a schedule that code no longer declares. `removed`: if its handler is " +
        "still deployed, but without the schedule; `always`: also if the handler is gone.",
      relation: "Use the same value on all nodes.",
    },
  ),
}).prefault({});

const alerts = z.strictObject({
  channels: field(channels.default({}), {
    description: "Channels for alerts, by name; see docs/reference/alerts.md.",
  }),
  rules: field(rules.prefault([]), { description: "Which alerts go to which channels." }),
}).prefault({});

const dashboard = z.strictObject({
  traceUrl: field(traceUrl().nullable().default(null), {
    description:
      "Link to a job's trace, such as `https://jaeger.example/trace/{traceId}`; null: none.",
  }),
}).prefault({});
const webhooks = z.strictObject({
  allowPrivate: field(z.boolean().default(false), {
    description:
      "Allow webhooks, and alert channels that are set through the API, to use private and " +
      "loopback addresses.",
    relation: "Use the same `webhooks` on all nodes.",
  }),
  allowHttp: field(z.boolean().default(false), {
    description:
      "Allow webhooks, and alert channels that are set through the API, to use `http://` to " +
      "other machines.",
  }),
  secretsDir: field(z.string().min(1).nullable().default(null), {
    description:
      "Folder of the files that a webhook's `secretFile` can name, relative to where the node " +
      "is started; null: `secretFile` is refused.",
  }),
  pauseAfter: field(duration({ minMs: 1_000, maxMs: 30 * DAY_MS }).prefault("24h"), {
    description: "Pause a webhook whose receiver has failed for this long.",
    unit: "duration",
  }),
}).prefault({}).transform(({ pauseAfter, ...rest }) => ({ ...rest, pauseAfterMs: pauseAfter }));

const egress = z.strictObject({
  useProxy: field(z.boolean().default(false), {
    description:
      "Send `http` jobs, webhooks and alerts through `HTTPS_PROXY` or `HTTP_PROXY`, except for `NO_PROXY`; see docs/proxies.md.",
  }),
  proxyChecksTargets: field(z.boolean().default(false), {
    description:
      "Give the proxy host names, instead of addresses that the node has resolved and checked. " +
      "The proxy must then refuse private addresses itself.",
  }),
}).prefault({});

const keep = (text: string) => duration({ minMs: 0, maxMs: 10 * YEAR_MS }).prefault(text);

const retention = z.strictObject({
  completed: field(keep("3d"), {
    description:
      "How long completed jobs are kept. A change doesn't affect existing jobs and schedules.",
    unit: "duration",
    relation: "A job's own `retention` takes precedence.",
  }),
  failed: field(keep("14d"), {
    description:
      "How long failed and cancelled jobs are kept. A change doesn't affect existing jobs and " +
      "schedules.",
    unit: "duration",
    relation: "A job's own `retention` takes precedence.",
  }),
}).prefault({}).transform(({ completed, failed }) => ({
  completedMs: completed,
  failedMs: failed,
}));

const workers = z.strictObject({
  probation: field(z.boolean().default(true), {
    description:
      "Keep a handler's jobs from a remote worker that fails them while other workers don't; " +
      "see docs/reference/workers.md.",
    relation: "Use the same value on all nodes.",
  }),
  retryOnProbation: field(z.boolean().default(false), {
    description:
      "Give a worker on probation the retries and the jobs with one attempt that other workers " +
      "leave waiting for some seconds. A sound worker recovers sooner, but a broken one can fail more jobs.",
    relation: "Use the same value on all nodes.",
  }),
}).prefault({});

const timings = z.strictObject({
  drainTimeout: field(
    duration({ minMs: 0, maxMs: DAY_MS }).prefault("25s"),
    {
      description:
        "How long a stopping node waits for the attempts that it runs itself. Any that remain " +
        "are interrupted and run again, except that at-most-once jobs fail.",
      unit: "duration",
      relation: "Should be 5 s shorter than your supervisor's timeout.",
    },
  ),
}).prefault({}).transform(({ drainTimeout }) => ({ drainTimeoutMs: drainTimeout }));

const log = z.strictObject({
  level: field(z.enum(["debug", "info", "warn", "error"]).default("info"), {
    description: "The lowest level to log.",
  }),
}).prefault({});

const limits = z.strictObject({
  valueKiB: field(
    z.int().min(SMALL_VALUE_BYTES_MAX / 1024).max(VALUE_BYTES_MAX / 1024).default(
      VALUE_BYTES_MAX / 1024,
    ),
    {
      description:
        "The largest payload, result or result of a step, as JSON. Payloads from schedules, SQL " +
        "and brokers stay limited to 256 KiB; see docs/reference/operations.md.",
      unit: "KiB",
      relation: "Use the same value on all nodes.",
    },
  ),
}).prefault({});

const telemetry = z.strictObject({
  metrics: field(z.boolean().default(true), {
    description: "Serve `GET /metrics`.",
  }),
}).prefault({});

/** The sections, in the order in which they are documented and checked. */
export const SECTIONS = {
  defaults,
  node,
  cluster,
  store,
  shards,
  handlers,
  executors,
  workers,
  jobs,
  queues,
  tenants,
  calendars,
  schedules,
  security,
  namespaces,
  secrets,
  connections,
  sources,
  alerts,
  dashboard,
  webhooks,
  egress,
  retention,
  limits,
  timings,
  log,
  telemetry,
};

/** A section's name. */
export type SectionName = keyof typeof SECTIONS;

type DeepReadonly<Value> = Value extends (infer Item)[] ? readonly DeepReadonly<Item>[]
  : Value extends object ? { readonly [Key in keyof Value]: DeepReadonly<Value[Key]> }
  : Value;

/** The configuration of a node: checked, with every default filled in, deeply frozen. */
export type Config = DeepReadonly<{ [Name in SectionName]: z.output<(typeof SECTIONS)[Name]> }>;

/** The whole file as JSON Schema, for editors and for `docs/reference/configuration.md`. */
export function configJsonSchema(): Readonly<Record<string, unknown>> {
  const file = z.strictObject({ $schema: z.string().optional(), ...SECTIONS });
  return z.toJSONSchema(file, { io: "input" }) as Record<string, unknown>;
}

/**
 * Brokers: the sections `connections` and `sources`, for Kafka, RabbitMQ and SQS.
 * @module
 */
import { z } from "../deps.ts";
import { formatEndpoint, isLoopback } from "./endpoint.ts";
import { clientTls } from "./security/tls.ts";
import { namespace } from "./teams/namespace.ts";
import { endpoint, field, name, secretOf, secretVariable } from "./values.ts";

const text = (description: string) => field(z.string().min(1).optional(), { description });
const variable = () =>
  field(secretVariable().optional(), {
    description: "Instead of the file: an environment variable `ORRERY_…`.",
  });

const connectionFields = z.strictObject({
  type: field(z.enum(["kafka", "amqp", "sqs"], "must be kafka, amqp or sqs"), {
    description: "The kind of broker; `amqp` is RabbitMQ.",
  }),
  namespaces: field(
    z.array(namespace, 'list the namespaces that may use it: ["billing"], or null for all')
      .min(1).max(100).nullable(),
    { description: "Namespaces whose jobs may publish through it or come from it; null: all." },
  ),
  hosts: field(z.array(endpoint()).min(1).max(20).optional(), {
    description: "Kafka and RabbitMQ: the servers to connect to, as `HOST:PORT`.",
  }),
  vhost: text("RabbitMQ: the virtual host. The default is `/`."),
  username: text("Kafka and RabbitMQ: the user to sign in as."),
  passwordFile: text("File with the user's password. It is read for each new connection."),
  passwordEnv: variable(),
  mechanism: field(z.enum(["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"]).optional(), {
    description: "Kafka: the SASL mechanism for `username`.",
  }),
  region: text("SQS: the AWS region."),
  endpoint: field(z.url({ protocol: /^https?$/, error: "must be an http(s) URL" }).optional(), {
    description: "SQS: an address to use instead of the region's, such as a VPC endpoint.",
  }),
  accessKeyId: text("SQS: the access key. Without it, AWS's default credentials are used."),
  secretAccessKeyFile: text("File with the secret of the access key."),
  secretAccessKeyEnv: variable(),
  tls: field(clientTls().nullable().optional(), {
    description: "Connect with TLS: `{}`, or with these certificates; null: without. " +
      "SQS uses TLS unless `endpoint` begins with `http://`.",
    relation: "Required, even if null, with a password for another machine.",
  }),
});

type ConnectionFields = z.output<typeof connectionFields>;
type FieldName = keyof ConnectionFields;

const USER_FIELDS = ["hosts", "username", "passwordFile", "passwordEnv"] as const;
/** The fields of each type, besides those that all have. The first is required. */
const OWN_FIELDS: Readonly<Record<ConnectionFields["type"], readonly [FieldName, ...FieldName[]]>> =
  {
    kafka: [...USER_FIELDS, "mechanism"],
    amqp: [...USER_FIELDS, "vhost"],
    sqs: ["region", "endpoint", "accessKeyId", "secretAccessKeyFile", "secretAccessKeyEnv"],
  };

function* problemsOf(given: ConnectionFields): Generator<readonly [FieldName, string]> {
  const has = (one: FieldName) => given[one] !== undefined;
  const own = OWN_FIELDS[given.type];
  if (!has(own[0])) yield [own[0], `is required for the type ${given.type}`];
  for (const one of new Set(Object.values(OWN_FIELDS).flat())) {
    if (has(one) && !own.includes(one)) yield [one, `does not apply to the type ${given.type}`];
  }
  const [user, file, env] = given.type === "sqs"
    ? ["accessKeyId", "secretAccessKeyFile", "secretAccessKeyEnv"] as const
    : ["username", "passwordFile", "passwordEnv"] as const;
  if (has(user) && has(file) === has(env)) yield [file, `set exactly one of ${file} and ${env}`];
  if (!has(user) && (has(file) || has(env))) yield [user, "is required with a secret"];
  if (given.type === "kafka" && has("username") !== has("mechanism")) {
    yield ["mechanism", "set both username and mechanism, or neither"];
  }
  const remote = given.hosts?.find(({ host }) => !isLoopback(host));
  if (has("username") && !has("tls") && remote !== undefined) {
    yield [
      "tls",
      `the node would sign in at ${formatEndpoint(remote)} without TLS: set tls to {}, or to ` +
      "null if the network is trusted",
    ];
  }
  if (given.tls && /^http:/i.test(given.endpoint ?? "")) {
    yield ["tls", "has no effect with an endpoint that begins with http://"];
  }
}

const connection = connectionFields.superRefine((given, context) => {
  for (const [path, message] of problemsOf(given)) {
    context.addIssue({ code: "custom", path: [path], message });
  }
}).transform((given) => ({
  type: given.type,
  namespaces: given.namespaces,
  hosts: given.hosts ?? [],
  vhost: given.vhost ?? "/",
  region: given.region ?? null,
  endpoint: given.endpoint ?? null,
  mechanism: given.mechanism ?? null,
  user: given.username ?? given.accessKeyId ?? null,
  secret: secretOf(given.passwordFile, given.passwordEnv) ??
    secretOf(given.secretAccessKeyFile, given.secretAccessKeyEnv),
  tls: given.tls ?? null,
}));

export const connections = field(z.record(name(), connection).default({}), {
  description: "Connections to Kafka, RabbitMQ and SQS, by name; see docs/brokers.md.",
  relation: "Use the same value on all nodes.",
});

const jobName = namespace.refine(
  (one) => !one.startsWith("orrery."),
  "must not begin with orrery.",
);

const source = z.strictObject({
  connection: field(name(), { description: "The connection to read from." }),
  topic: text("Kafka: the topic."),
  group: text("Kafka: the consumer group. The default is `orrery.` and the source's name."),
  startAt: field(z.enum(["earliest", "latest"]).optional(), {
    description: "Kafka: where a new consumer group begins. The default is `earliest`.",
  }),
  queue: text("RabbitMQ and SQS: the broker's queue."),
  job: z.strictObject({
    name: field(jobName, { description: "The handler that gets the messages." }),
    queue: field(jobName.optional(), {
      description:
        "The jobs' queue. The default is the one that the handler declares, or `default`.",
    }),
    priority: field(z.int().min(0).max(9).default(0), {
      description: "The jobs' priority. With 0, it is the one that the handler declares.",
    }),
  }, 'name the handler that gets the messages: {"name": "import-order"}'),
  format: field(z.enum(["json", "text", "base64"]).default("json"), {
    description: "How a message's body is read: as JSON, as UTF-8 text, or as bytes in Base64.",
  }),
  payload: field(z.enum(["body", "message"]).default("body"), {
    description:
      "The job's payload: the body alone, or an object with body, key, headers and origin.",
  }),
  keyAsConcurrencyKey: field(z.boolean().default(false), {
    description: "Use a message's Kafka key or SQS group as the job's `concurrencyKey`.",
    relation:
      "With `perKey.ordered` on the queue, the jobs of each key run in the order of their " +
      "messages.",
  }),
  waitingMax: field(z.int().min(1).max(1_000_000_000).default(100_000), {
    description:
      "The source pauses while this many jobs are pending or retrying in its jobs' queue.",
    unit: "jobs",
  }),
}).transform(({ job, ...rest }) => ({ ...rest, job: { ...job, queue: job.queue ?? null } }));

/** The Kafka consumer group of the source `name`. */
export function consumerGroupOf(name: string, { group }: z.output<typeof source>): string {
  return group ?? `orrery.${name}`;
}

export const sources = field(z.record(name(), source).default({}), {
  description: "Topics and queues whose messages become jobs, by name; see docs/brokers.md.",
  relation: "Use the same value on all nodes with the role `gateway`.",
});

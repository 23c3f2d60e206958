/**
 * Clients: every kind of outgoing TLS connection, each made by the product's own code. As a program, it makes the
 * attempts in its argument and prints their errors. That way the variables for authorities can be set.
 * @module
 */
import { post } from "../../../actors/alert/delivery/http_driver.ts";
import { sendMail } from "../../../actors/alert/delivery/smtp_driver.ts";
import { SECRET_STORE, Secrets } from "../../../runtime/secrets/secrets_driver.ts";
import { execute } from "../../../cli/execute.ts";
import { bullMqEntries } from "../../../cli/migrate/sources/bullmq.ts";
import { pgBossEntries } from "../../../cli/migrate/sources/pg_boss.ts";
import { fakeWorld } from "../../../cli/testing/fake_world.ts";
import { trace } from "../../../deps.ts";
import { keyReader } from "../../../gateway/auth/jwt/key_reader_driver.ts";
import { providerErrorOf } from "../../../gateway/auth/oidc/provider_error.ts";
import { openid } from "../../../gateway/auth/oidc/deps.ts";
import { performExchange } from "../../../runtime/http/http_request.ts";
import { openStore } from "../../../runtime/store/open_driver.ts";
import { systemClock as clock } from "../../../runtime/system/system_clock.ts";
import { startSdk } from "../../../runtime/telemetry/traces/sdk.ts";
import { Connection, endpointOf } from "../../../sdk/typescript/worker/connection.ts";
import { brokerOf } from "../../brokers/test_broker.ts";

const caFile = Deno.env.get("NODE_EXTRA_CA_CERTS")!;
const ca = Deno.readTextFileSync(caFile);
const tls = { caFile, certFile: null, keyFile: null, serverName: null };
const rules = { allows: () => true, signal: new AbortController().signal };

const store = (url: string, credentials = {}) =>
  openStore(url, { shards: 4 }, { clock, credentials });
const postgres = (query: string) => (at: string) => store(`postgres://me:secret@${at}/db?${query}`);

async function broker(fields: Record<string, unknown>): Promise<void> {
  const broker = brokerOf({ namespaces: null, ...fields });
  try {
    await broker.checkSubscription({ from: "a", group: "a", startAt: "earliest" });
  } catch (error) {
    throw new Error(broker.describe(error));
  }
}

const USER = { username: "me", passwordEnv: "ORRERY_SECRET", tls: { caFile } };
const SQS = {
  type: "sqs",
  region: "local",
  accessKeyId: "me",
  secretAccessKeyEnv: "ORRERY_SECRET",
};

let lastExport: Promise<unknown> = Promise.resolve();

/** One at a time, because the SDK is global. */
function exportSpan(at: string, protocol: "grpc" | "http/protobuf"): Promise<unknown> {
  return lastExport = lastExport.catch(() => {}).then(async () => {
    Deno.env.set("OTEL_EXPORTER_OTLP_ENDPOINT", `https://${at}`);
    const said: string[] = [];
    const settings = { protocol, sampler: "always_on", ratio: 1, parentBased: true } as const;
    const sdk = await startSdk(
      settings,
      { version: "1", node: "a" },
      (_, text) => void said.push(text),
    );
    trace.getTracer("test").startSpan("secret").end();
    await sdk.close();
    throw new Error(said.join("\n"));
  });
}

export type ClientName = keyof typeof CLIENTS;

const CLIENTS = {
  "PostgreSQL, verify-full": postgres(`sslmode=verify-full&sslrootcert=${caFile}`),
  "PostgreSQL, verify-ca": postgres(`sslmode=verify-ca&sslrootcert=${caFile}`),
  "PostgreSQL, prefer": postgres(`sslrootcert=${caFile}`),
  "PostgreSQL, no CA file": postgres("ssl=true"),
  "Redis": (at) => store(`rediss://:secret@${at}`, { tls }),
  "Redis, no CA file": (at) => store(`rediss://:secret@${at}`),
  "Redis Sentinel": (at) => store(`rediss-sentinel://${at}/a?sentinelPassword=secret`, { tls }),
  "Redis Cluster": (at) => store(`rediss-cluster://:secret@${at}`, { tls }),
  "MongoDB": (at) => store(`mongodb://me:secret@${at}`, { tls }),
  "MongoDB, options in the URL": (at) =>
    store(`mongodb://me:secret@${at}/?tls=true&tlsCAFile=${caFile}&tlsAllowInvalidHostnames=true`),
  "Kafka": (at) => broker({ type: "kafka", hosts: [at], mechanism: "PLAIN", ...USER }),
  "RabbitMQ": (at) => broker({ type: "amqp", hosts: [at], ...USER }),
  "SQS": (at) => broker({ ...SQS, endpoint: `https://${at}`, tls: { caFile } }),
  "SQS, no CA file": (at) => broker({ ...SQS, endpoint: `https://${at}` }),
  "http jobs and webhooks": (at) =>
    performExchange(
      { url: new URL(`https://${at}`), method: "POST", headers: {}, body: "secret" },
      { ...rules, bodyBytesMax: 1 },
    ),
  "alerts over HTTP": (at) =>
    post({ url: `https://${at}`, headers: {}, body: "secret" }, {
      channel: { allowPrivate: true, caFile },
      clock,
      signal: rules.signal,
      secrets: new Secrets(SECRET_STORE),
    }),
  "alerts over SMTP": (at) =>
    sendMail({ from: "a@a.test", to: [], subject: "", text: "", messageId: "a", headers: {} }, {
      ...rules,
      url: new URL(`smtp://me@${at}`),
      to: ["b@a.test"],
      password: "secret",
      requireTls: false,
      ca,
    }),
  "traces over HTTP": (at) => exportSpan(at, "http/protobuf"),
  "traces over gRPC": (at) => exportSpan(at, "grpc"),
  "an import from BullMQ": (at) =>
    bullMqEntries(new URL(`rediss://:secret@${at}`), { nowMs: 0, idPrefix: "a" }).next(),
  "an import from pg-boss": (at) =>
    pgBossEntries(
      new URL(`postgres://me:secret@${at}/db?sslmode=verify-full&sslrootcert=${caFile}`),
      { nowMs: 0, idPrefix: "a" },
    ).next(),
  async "a worker"(at) {
    const connection = new Connection(
      endpointOf({ urls: [`https://${at}`], key: "secret" }, { id: "w" }),
    );
    // The second connection may resume the session of the first.
    await connection.send("", 60_000).answer.catch(() => {});
    await connection.send("", 60_000).answer;
  },
  async "the command line"(at) {
    const { world, complaints } = fakeWorld({ fetch });
    await execute(["get", "a", "--url", `https://${at}`], world, { version: "1" });
    throw new Error(complaints.join(" ").replaceAll("\n", " "));
  },
  "JWKS": (at) => keyReader(`https://${at}`)(),
  // Its error doesn't say when its time was up, so it gets more seconds than a busy machine needs.
  "OIDC": (at) =>
    openid.discovery(new URL(`https://${at}`), "me", "secret", undefined, { timeout: 600 }).catch(
      async (error) => {
        throw await providerErrorOf(error, { host: at, library: openid, secrets: [] });
      },
    ),
} satisfies Record<string, (at: string) => Promise<unknown>>;

const attempts: readonly (readonly [ClientName, number])[] = JSON.parse(Deno.args[0]!);
const errorOf = ([name, port]: typeof attempts[number]): Promise<string> =>
  CLIENTS[name](`127.0.0.1:${port}`).then(() => "no error", ({ message }) => message);
const errors: string[] = [];
// One kind of client at a time: while others load their packages, its time could be up before its handshake.
for (const group of Map.groupBy(attempts.entries(), ([, [name]]) => name).values()) {
  await Promise.all(group.map(async ([at, attempt]) => errors[at] = await errorOf(attempt)));
}
console.log(JSON.stringify(errors));
Deno.exit();

import assert from "node:assert/strict";
import { loadConfig } from "./load.ts";

const KAFKA = { type: "kafka", hosts: ["kafka:9092"], namespaces: ["billing"] };
const AMQP = { type: "amqp", hosts: ["rabbit:5672"], namespaces: null };
const SQS = { type: "sqs", region: "eu-west-1", namespaces: null };
const JOB = { name: "import" };

function problemsOf(config: unknown): string[] {
  const outcome = loadConfig({ args: [], env: {}, readFile: () => JSON.stringify(config) });
  return outcome.kind === "problems" ? outcome.problems.map(({ path }) => path) : [];
}

Deno.test("a connection is refused with fields that are missing, or would have no effect", () => {
  const cases: readonly (readonly [object, string])[] = [
    [{ ...KAFKA, hosts: undefined }, "hosts"],
    [{ ...KAFKA, namespaces: undefined }, "namespaces"],
    [{ ...KAFKA, vhost: "/" }, "vhost"],
    [{ ...KAFKA, username: "u", passwordFile: "p", tls: {} }, "mechanism"],
    [{ ...AMQP, username: "u", tls: {} }, "passwordFile"],
    [{ ...AMQP, passwordEnv: "ORRERY_P" }, "username"],
    [{ ...AMQP, username: "u", passwordEnv: "HOME", tls: {} }, "passwordEnv"],
    [{ ...SQS, region: undefined }, "region"],
    [{ ...SQS, accessKeyId: "id" }, "secretAccessKeyFile"],
    [{ ...SQS, endpoint: "http://sqs.internal", tls: {} }, "tls"],
  ];
  for (const [main, field] of cases) {
    assert.deepEqual(problemsOf({ connections: { main } }), [`connections.main.${field}`]);
  }
});

Deno.test("a source must fit its connection", () => {
  const connections = { KAFKA, AMQP };
  const topic = { connection: "KAFKA", topic: "t", job: JOB };
  const queue = { connection: "AMQP", queue: "q", job: JOB };
  const cases: readonly (readonly [object, string])[] = [
    [{ ...topic, connection: "constructor" }, "connection"],
    [{ ...topic, topic: undefined }, "topic"],
    [{ ...topic, job: undefined }, "job"],
    [{ ...topic, job: { ...JOB, queue: "mail" } }, "job.queue"],
    [{ ...topic, job: { ...JOB, signal: { name: "add" } } }, "job.signal"],
    [{ ...topic, group: "orrery.first" }, "group"],
    [{ ...queue, startAt: "latest" }, "startAt"],
    [{ ...queue, keyAsConcurrencyKey: true }, "keyAsConcurrencyKey"],
  ];
  assert.deepEqual(problemsOf({ connections, sources: { topic, queue } }), []);
  for (const [second, field] of cases) {
    const sources = { first: topic, second };
    assert.deepEqual(problemsOf({ connections, sources }), [`sources.second.${field}`]);
  }
});

Deno.test("the configuration in docs/brokers.md is valid", () => {
  const page = Deno.readTextFileSync(new URL("../docs/brokers.md", import.meta.url));
  const examples = [...page.matchAll(/```json\n(.*?)```/gs)].map(([, text]) => JSON.parse(text!))
    .filter((one) => "connections" in one);
  assert.equal(examples.length, 3);
  for (const example of examples) assert.deepEqual(problemsOf(example), []);
});

Deno.test("a broker on another machine gets a password only with tls, or with tls: null", () => {
  const login = { username: "u", passwordFile: "p" };
  const kafka = { ...KAFKA, ...login };
  const mechanisms = ["PLAIN", "SCRAM-SHA-512"].map((mechanism) => ({ ...kafka, mechanism }));
  for (const main of [...mechanisms, { ...AMQP, ...login }]) {
    const problems = (more: object) => problemsOf({ connections: { main: { ...main, ...more } } });
    assert.deepEqual(problems({ hosts: ["localhost:1", "far:1"] }), ["connections.main.tls"]);
    for (const said of [{ tls: {} }, { tls: null }, { hosts: ["localhost:1", "[::1]:1"] }]) {
      assert.deepEqual(problems(said), []);
    }
  }
  const sqs = { ...SQS, accessKeyId: "id", secretAccessKeyFile: "s", endpoint: "http://sqs.lan" };
  assert.deepEqual(problemsOf({ connections: { KAFKA, AMQP, sqs } }), []);
});

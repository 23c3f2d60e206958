/**
 * KafkaServer: one Kafka broker, with listeners for plain text, for TLS with SASL, and for client certificates.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { Authority } from "../support/authority.ts";
import { eventually } from "../support/eventually.ts";
import { Admin } from "./deps.ts";
import { LossyProxy } from "./lossy_proxy.ts";
import {
  brokerOf,
  JAVA_FLAGS,
  type Place,
  ServerProcess,
  subscriptionOf,
  type TestBroker,
} from "./test_broker.ts";

const JAVA = ["kafka-java", ...JAVA_FLAGS];
const PASSWORD = "kafka-test-password";
export const PARTITIONS = 6;

export class KafkaServer implements TestBroker {
  readonly type = "kafka";
  readonly env = {};
  readonly tooLargeBytes = 1_100_000;
  readonly nowhere = { destination: "nowhere", key: null };
  readonly address = `127.0.0.1:${freePort()}`;
  readonly #secureAddress = `127.0.0.1:${freePort()}`;
  readonly #certificateAddress = `127.0.0.1:${freePort()}`;
  readonly #lossyPort = freePort();
  readonly lossy = new LossyProxy(this.#lossyPort);
  #process: ServerProcess | undefined;

  private constructor(private readonly authority: Authority) {}

  static async start(): Promise<KafkaServer> {
    const server = new KafkaServer(await Authority.create());
    await server.#format();
    await server.restart();
    return server;
  }

  get connection() {
    return { type: this.type, hosts: [this.address], namespaces: null };
  }

  get secureConnection() {
    return {
      ...this.connection,
      hosts: [this.#secureAddress],
      tls: { caFile: this.authority.caFile },
      mechanism: "SCRAM-SHA-256",
      username: "alice",
      passwordFile: `${this.authority.dir}/password`,
    };
  }

  get lossyConnection() {
    return { ...this.connection, hosts: [`127.0.0.1:${this.lossy.port}`] };
  }

  /** Connections that sign in in other ways than `secureConnection`. */
  async otherSignIns() {
    const tls = { caFile: this.authority.caFile, ...await this.authority.issue("alice") };
    return [
      // The first host does not answer.
      {
        ...this.secureConnection,
        mechanism: "PLAIN",
        hosts: [`127.0.0.1:${freePort()}`, this.#secureAddress],
      },
      { ...this.secureConnection, mechanism: "SCRAM-SHA-512" },
      { ...this.connection, hosts: [this.#certificateAddress], tls },
    ];
  }

  async create(
    name: string,
    { configs = [] }: { isOrdered?: boolean; configs?: { name: string; value: string }[] } = {},
  ): Promise<Place> {
    await this.admin((admin) =>
      admin.createTopics({ topics: [name], partitions: PARTITIONS, replicas: 1, configs })
    );
    await eventually(
      () =>
        brokerOf(this.connection).checkSubscription(subscriptionOf({ name }))
          .then(() => true, () => undefined),
      { what: `the topic ${name}` },
    );
    return {
      name,
      source: { topic: name },
      target: (key) => ({ topic: name, key }),
      address: (key) => ({ destination: name, key: key ?? null }),
    };
  }

  async admin<Value>(work: (admin: Admin) => Promise<Value>): Promise<Value> {
    const admin = new Admin({ clientId: "test", bootstrapBrokers: [this.address] });
    return await work(admin).finally(() => admin.close());
  }

  /** Runs a Java program with Kafka's own client. */
  java(args: readonly string[]): Promise<void> {
    return new ServerProcess([...JAVA, ...args], this.authority).ended();
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  async restart(): Promise<void> {
    this.#process = new ServerProcess([...JAVA, "kafka.Kafka", "kafka.conf"], this.authority);
    await this.#process.answering(this.connection);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    this.lossy[Symbol.dispose]();
    await this.authority[Symbol.asyncDispose]();
  }

  async #format(): Promise<void> {
    const { dir } = this.authority;
    const { certFile, keyFile } = await this.authority.issue("kafka");
    const keystore = Deno.readTextFileSync(keyFile) + Deno.readTextFileSync(certFile);
    const controller = `127.0.0.1:${freePort()}`;
    const listeners =
      `PLAINTEXT://${this.address},SASL_SSL://${this.#secureAddress},SSL://${this.#certificateAddress}`;
    await Deno.writeTextFile(`${dir}/keystore.pem`, keystore);
    await Deno.writeTextFile(`${dir}/password`, `${PASSWORD}\n`);
    await Deno.writeTextFile(
      `${dir}/kafka.conf`,
      `process.roles=broker,controller
node.id=1
listeners=${listeners},LOSSY://127.0.0.1:${this.#lossyPort},CONTROLLER://${controller}
advertised.listeners=${listeners},LOSSY://127.0.0.1:${this.lossy.port}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_SSL:SASL_SSL,SSL:SSL,LOSSY:PLAINTEXT,CONTROLLER:PLAINTEXT
controller.listener.names=CONTROLLER
controller.quorum.voters=1@${controller}
log.dirs=data
log.cleaner.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
transaction.state.log.num.partitions=1
group.initial.rebalance.delay.ms=0
broker.heartbeat.interval.ms=500
broker.session.timeout.ms=4000
ssl.keystore.type=PEM
ssl.keystore.location=keystore.pem
ssl.truststore.type=PEM
ssl.truststore.location=ca.pem
ssl.client.auth=required
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-256,SCRAM-SHA-512
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_alice="${PASSWORD}";
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
listener.name.sasl_ssl.scram-sha-256.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
allow.everyone.if.no.acl.found=true
`,
    );
    await this.java([
      ...["kafka.tools.StorageTool", "format", "-t", "AAAAAAAAQACAAAAAAAAAAg", "-c", "kafka.conf"],
      ...["--add-scram", `SCRAM-SHA-256=[name=alice,password=${PASSWORD}]`],
      ...["--add-scram", `SCRAM-SHA-512=[name=alice,password=${PASSWORD}]`],
    ]);
  }
}

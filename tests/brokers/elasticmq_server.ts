/**
 * ElasticMqServer: ElasticMQ as SQS. It loses messages when it is killed, so its connections are cut instead.
 *
 * Its clients always have an endpoint and credentials, so that they look for neither outside this machine.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { Authority } from "../support/authority.ts";
import { TcpProxy } from "../support/tcp_proxy.ts";
import { SQS } from "./deps.ts";
import { LossyProxy } from "./lossy_proxy.ts";
import { JAVA_FLAGS, type Place, ServerProcess, type TestBroker } from "./test_broker.ts";

const SECRET = "dummy-secret-key";

export class ElasticMqServer implements TestBroker {
  readonly type = "sqs";
  readonly env = { AWS_EC2_METADATA_DISABLED: "true" };
  readonly tooLargeBytes = 1_100_000;
  readonly nowhere = { destination: "nowhere", key: null };
  readonly #port = freePort();
  /** How the server calls itself in the URLs of queues. */
  readonly origin = `http://127.0.0.1:${this.#port}`;
  readonly lossy = new LossyProxy(this.#port);
  readonly #proxy = new TcpProxy(() => this.#port);
  readonly #tlsProxy: TcpProxy;
  #process: ServerProcess | undefined;

  private constructor(private readonly authority: Authority, tls: Deno.TlsCertifiedKeyPem) {
    this.#tlsProxy = new TcpProxy(() => this.#port, tls);
  }

  static async start(): Promise<ElasticMqServer> {
    const authority = await Authority.create();
    const { certFile, keyFile } = await authority.issue("sqs");
    const tls = { cert: Deno.readTextFileSync(certFile), key: Deno.readTextFileSync(keyFile) };
    const server = new ElasticMqServer(authority, tls);
    await server.#launch();
    return server;
  }

  get connection() {
    return {
      type: this.type,
      region: "us-east-1",
      endpoint: `http://127.0.0.1:${this.#proxy.port}`,
      accessKeyId: "dummy",
      secretAccessKeyFile: `${this.authority.dir}/secret`,
      namespaces: null,
    };
  }

  get secureConnection() {
    const tls = { caFile: this.authority.caFile };
    return { ...this.connection, endpoint: `https://127.0.0.1:${this.#tlsProxy.port}`, tls };
  }

  get lossyConnection() {
    return { ...this.connection, endpoint: `http://127.0.0.1:${this.lossy.port}` };
  }

  async create(stem: string, { isOrdered = false } = {}): Promise<Place> {
    const name = isOrdered ? `${stem}.fifo` : stem;
    const client = new SQS({
      region: "us-east-1",
      endpoint: this.origin,
      credentials: { accessKeyId: "dummy", secretAccessKey: SECRET },
    });
    const Attributes = { VisibilityTimeout: "3", ...(isOrdered && { FifoQueue: "true" }) };
    await client.createQueue({ QueueName: name, Attributes }).finally(() => client.destroy());
    const groupOf = (key?: string) => isOrdered ? key ?? "all" : undefined;
    return {
      name,
      source: { queue: name },
      target: (key) => ({ queue: name, groupId: groupOf(key) }),
      address: (key) => ({ destination: name, key: groupOf(key) ?? null }),
    };
  }

  kill(): Promise<void> {
    return Promise.resolve(this.#proxy.refuse());
  }

  restart(): Promise<void> {
    return Promise.resolve(this.#proxy.heal());
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.lossy[Symbol.dispose]();
    await this.#process?.kill();
    await this.#proxy[Symbol.asyncDispose]();
    await this.#tlsProxy[Symbol.asyncDispose]();
    await this.authority[Symbol.asyncDispose]();
  }

  async #launch(): Promise<void> {
    const { dir } = this.authority;
    for (const [name, value] of Object.entries(this.env)) Deno.env.set(name, value);
    await Deno.writeTextFile(`${dir}/secret`, SECRET);
    await Deno.writeTextFile(
      `${dir}/elasticmq.conf`,
      `include classpath("application.conf")
node-address { host = "127.0.0.1", port = ${this.#port} }
rest-sqs { bind-hostname = "127.0.0.1", bind-port = ${this.#port} }
rest-stats.enabled = false
`,
    );
    const args = [...JAVA_FLAGS, "-Dconfig.file=elasticmq.conf", "org.elasticmq.server.Main"];
    this.#process = new ServerProcess(["elasticmq-java", ...args], { dir });
    await this.#process.answering(this.connection);
  }
}

/**
 * RabbitMqServer: one RabbitMQ node, with a plain listener and one for TLS.
 * @module
 */
import { dirname } from "node:path";
import { freePort } from "../../bench/harness/redis.ts";
import { findProgram } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { amqplib, type Channel } from "./deps.ts";
import { LossyProxy } from "./lossy_proxy.ts";
import { type Place, ServerProcess, type TestBroker } from "./test_broker.ts";

const PASSWORD = "rabbit-test-password";
const FIRST_START_MS_MAX = 150_000;

export class RabbitMqServer implements TestBroker {
  readonly type = "amqp";
  readonly env = {};
  readonly tooLargeBytes = 1_100_000;
  readonly nowhere = { destination: "nowhere", key: "" };
  readonly #ports = { plain: freePort(), tls: freePort(), epmd: freePort(), peer: freePort() };
  readonly lossy = new LossyProxy(this.#ports.plain);
  #epmd: ServerProcess | undefined;
  #process: ServerProcess | undefined;

  private constructor(private readonly authority: Authority) {}

  static async start(): Promise<RabbitMqServer> {
    const server = new RabbitMqServer(await Authority.create());
    await server.#configure();
    server.#epmd = server.#launch("epmd");
    await server.#startEmpty();
    return server;
  }

  get connection() {
    return {
      type: this.type,
      hosts: [`127.0.0.1:${this.#ports.plain}`],
      namespaces: null,
      username: "alice",
      passwordFile: `${this.authority.dir}/password`,
    };
  }

  get secureConnection() {
    const tls = { caFile: this.authority.caFile };
    return { ...this.connection, hosts: [`127.0.0.1:${this.#ports.tls}`], tls };
  }

  get lossyConnection() {
    return { ...this.connection, hosts: [`127.0.0.1:${this.lossy.port}`] };
  }

  /** Connections that sign in in other ways than `secureConnection`. */
  async otherSignIns() {
    const tls = { caFile: this.authority.caFile, ...await this.authority.issue("alice") };
    const { type, hosts, namespaces } = this.secureConnection;
    // The first host does not answer.
    return [{ type, hosts: [`127.0.0.1:${freePort()}`, ...hosts], namespaces, tls }];
  }

  async create(name: string): Promise<Place> {
    const quorum = { durable: true, arguments: { "x-queue-type": "quorum" } };
    await this.admin((channel) => channel.assertQueue(name, quorum));
    return {
      name,
      source: { queue: name },
      target: () => ({ routingKey: name }),
      address: () => ({ destination: "", key: name }),
    };
  }

  async admin<Value>(work: (channel: Channel) => Promise<Value>): Promise<Value> {
    const url = `amqp://alice:${PASSWORD}@127.0.0.1:${this.#ports.plain}`;
    const connection = await amqplib.connect(url);
    return await work(await connection.createChannel()).finally(() => connection.close());
  }

  /** Raises the alarm of a full disk, or ends it. `rabbitmqctl` would take seconds to start. */
  async setAlarm(isRaised: boolean): Promise<void> {
    const limit = `rabbit_disk_monitor set_disk_free_limit [${isRaised ? 10 ** 18 : 1}]`;
    const address = `127.0.0.1:${this.#ports.peer}`;
    await this.#launch("erl_call", "-address", address, "-R", "-a", limit).ended();
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  async restart(): Promise<void> {
    this.#process = this.#launch("rabbitmq-server");
    await this.#process.answering(this.connection);
    // This listener opens a moment later.
    await this.#process.answering(this.secureConnection);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.#epmd?.kill();
    this.lossy[Symbol.dispose]();
    await this.authority[Symbol.asyncDispose]();
  }

  /** On an overloaded machine, RabbitMQ's first start can hang while it sets up its database. */
  async #startEmpty(): Promise<void> {
    let hangs = false;
    const timer = setTimeout(() => {
      hangs = true;
      void this.kill();
    }, FIRST_START_MS_MAX);
    try {
      await this.restart().finally(() => clearTimeout(timer));
    } catch (error) {
      if (!hangs) throw error;
      await Deno.remove(`${this.authority.dir}/data`, { recursive: true }).catch(() => {});
      await this.restart();
    }
  }

  #launch(...command: string[]): ServerProcess {
    const { dir } = this.authority;
    // In conda's environment, Erlang is beside the server. The path only has a link to the server.
    const sbin = dirname(Deno.realPathSync(findProgram("rabbitmq-server") ?? ""));
    const env = {
      PATH: `${sbin}:${sbin}/../../../bin:${sbin}/../../erlang/bin:${Deno.env.get("PATH")}`,
      HOME: dir,
      ERL_EPMD_ADDRESS: "127.0.0.1",
      ERL_EPMD_PORT: `${this.#ports.epmd}`,
      RABBITMQ_DIST_PORT: `${this.#ports.peer}`,
      RABBITMQ_NODENAME: "test@localhost",
      RABBITMQ_CONFIG_FILE: `${dir}/rabbitmq.conf`,
      RABBITMQ_MNESIA_BASE: `${dir}/data`,
      RABBITMQ_LOG_BASE: `${dir}/logs`,
      RABBITMQ_ENABLED_PLUGINS_FILE: `${dir}/plugins`,
      // The script then becomes the server, instead of its parent, so that SIGKILL reaches it.
      RUNNING_UNDER_SYSTEMD: "true",
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS:
        "-start_epmd false +sbwt none +sbwtdcpu none +sbwtdio none",
    };
    return new ServerProcess(command, { dir, env });
  }

  async #configure(): Promise<void> {
    const { dir, caFile } = this.authority;
    const { certFile, keyFile } = await this.authority.issue("rabbitmq");
    await Deno.writeTextFile(`${dir}/plugins`, "[rabbitmq_auth_mechanism_ssl].");
    await Deno.writeTextFile(`${dir}/password`, `${PASSWORD}\n`);
    await Deno.writeTextFile(
      `${dir}/rabbitmq.conf`,
      `listeners.tcp.1 = 127.0.0.1:${this.#ports.plain}
listeners.ssl.1 = 127.0.0.1:${this.#ports.tls}
ssl_options.cacertfile = ${caFile}
ssl_options.certfile = ${certFile}
ssl_options.keyfile = ${keyFile}
ssl_options.verify = verify_peer
ssl_options.fail_if_no_peer_cert = false
ssl_cert_login_from = common_name
auth_mechanisms.1 = PLAIN
auth_mechanisms.2 = EXTERNAL
distribution.listener.interface = 127.0.0.1
default_user = alice
default_pass = ${PASSWORD}
max_message_size = 1048576
`,
    );
  }
}

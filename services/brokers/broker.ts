/**
 * Broker: loads a connection's client, reads its secrets, and keeps them out of error messages.
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { SECRET_STORE, Secrets } from "../../runtime/secrets/secrets_driver.ts";
import { withCertificateAdvice } from "../../runtime/certificate_advice.ts";
import { serverCheck } from "../../runtime/server_check_driver.ts";
import type {
  Access,
  Adapter,
  BrokerType,
  ConnectionSettings,
  Consumer,
  Publisher,
  Subscription,
} from "./port.ts";

/** Each client takes time and memory to load, so only those of configured connections are loaded. */
const ADAPTERS: Readonly<Record<BrokerType, () => Promise<{ readonly adapter: Adapter }>>> = {
  kafka: () => import("./kafka/adapter.ts"),
  amqp: () => import("./amqp/adapter.ts"),
  sqs: () => import("./sqs/adapter.ts"),
};

const ERROR_CHARS_MAX = 1_000;

export class Broker {
  #secrets = new Secrets(SECRET_STORE);

  constructor(readonly name: string, readonly settings: ConnectionSettings) {}

  async openPublisher(): Promise<Publisher> {
    return await (await this.load()).openPublisher(await this.#access());
  }

  async openConsumer(subscription: Subscription): Promise<Consumer> {
    return await (await this.load()).openConsumer(await this.#access(), subscription);
  }

  async checkSubscription(subscription: Subscription): Promise<void> {
    await (await this.load()).checkSubscription(await this.#access(), subscription);
  }

  /** The message of `error`, without the connection's secret. */
  describe(error: unknown): string {
    const message = error instanceof Error ? error.message || error.name : String(error);
    const advised = withCertificateAdvice(message, `connections.${this.name}.tls.caFile`);
    return firstChars(this.#secrets.clean(advised), ERROR_CHARS_MAX);
  }

  /** Loads the client, unless it is loaded. */
  async load(): Promise<Adapter> {
    return (await ADAPTERS[this.settings.type]()).adapter;
  }

  /** Reads the files anew, so that a renewed password or certificate needs no restart. */
  async #access(): Promise<Access> {
    const { secret, tls, ...rest } = this.settings;
    const secrets = new Secrets(SECRET_STORE);
    const access = {
      ...rest,
      secret: await secrets.readIf(secret),
      tls: tls && {
        checkServerIdentity: serverCheck(),
        ...(tls.caFile !== null && { ca: await secrets.text(tls.caFile) }),
        ...(tls.certFile !== null && { cert: await secrets.text(tls.certFile) }),
        ...(tls.keyFile !== null && { key: await secrets.text(tls.keyFile) }),
        ...(tls.serverName !== null && { servername: tls.serverName }),
      },
    };
    this.#secrets = secrets;
    return access;
  }
}

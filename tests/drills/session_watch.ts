/**
 * SessionWatch: judges the connections and locks that nodes have in PostgreSQL. On other stores it finds nothing.
 * @module
 */
import type { PgClient } from "../../runtime/store/postgres/deps.ts";
import { PostgresProcess } from "../support/postgres_process.ts";
import { broken } from "./judge.ts";
import type { Site } from "./site.ts";

/** A node usually has three. */
const CONNECTIONS_MAX = 3 * 3;
const EVERY_MS = 1_000;

const CONNECTIONS = `select host(client_addr), count(*)::int from pg_stat_activity
  where usename = 'app' group by 1`;
const LOCKS =
  `select host(client_addr), count(*)::int from pg_locks join pg_stat_activity using (pid)
  where usename = 'app' and granted group by 1`;

export class SessionWatch implements AsyncDisposable {
  /** The connections of each address, at each look. */
  readonly #counts = new Map<string, number[]>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #looking: Promise<void> = Promise.resolve();

  /** `client` stays connected, because a full server would refuse a new one. */
  private constructor(private readonly site: Site, private readonly client?: PgClient) {}

  static async start(site: Site): Promise<SessionWatch> {
    const { store } = site.parts;
    if (!(store instanceof PostgresProcess)) return new SessionWatch(site);
    const watch = new SessionWatch(site, await store.connect());
    await watch.#look();
    return watch;
  }

  /** No node has had a pile of connections at any time. */
  checkNumbers(): string[] {
    const over = [...this.#counts].flatMap(([address, counts]) => {
      const most = Math.max(...counts);
      return most > CONNECTIONS_MAX ? `${most} of ${this.#nameOf(address) ?? address}` : [];
    });
    return broken(`nodes had more than ${CONNECTIONS_MAX} connections in PostgreSQL`, over);
  }

  /** No lock belongs to a machine without a running node. */
  async checkLocks(): Promise<string[]> {
    const { nodes, parts: { machines } } = this.site;
    const empty = machines.filter((_, machine) => !nodes.has(machine)).map((one) => one.address);
    const left = (await this.#ask(LOCKS)).filter(([address]) => empty.includes(address));
    return left.map(([address, count]) => `the lost node at ${address} holds ${count} locks`);
  }

  figures(): string[] {
    if (this.client === undefined) return [];
    const each = [...this.#counts].map(([address, counts]) =>
      `${this.#nameOf(address) ?? address} ${counts[0]} before and up to ${Math.max(...counts)}`
    );
    return [`connections: ${each.sort().join(", ")}`];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#looking;
    clearTimeout(this.#timer);
    await this.client?.end();
  }

  async #look(): Promise<void> {
    for (const [address, count] of await this.#ask(CONNECTIONS)) {
      this.#counts.set(address, [...this.#counts.get(address) ?? [], count]);
    }
    this.#timer = setTimeout(() => this.#looking = this.#look(), EVERY_MS);
  }

  async #ask(text: string): Promise<[address: string, count: number][]> {
    const answer = await this.client?.query({ text, values: [], rowMode: "array" });
    return (answer?.rows ?? []) as [string, number][];
  }

  /** Of the node that runs there. */
  #nameOf(address: string): string | undefined {
    const machine = this.site.parts.machines.findIndex((one) => one.address === address);
    return this.site.nodes.get(machine)?.name;
  }
}

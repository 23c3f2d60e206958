/**
 * Database: a node's three connections to the store's schema, and calls of its functions.
 *
 * Invariant: postgres.PD1. All connections lead to the same host. When one finds another primary, or a server that
 * refuses writes, the others look again, too.
 * @module
 */
import { Fault } from "../../fault.ts";
import { error, type Finding, note, warning } from "../../finding.ts";
import { withWaiver } from "../../data_loss.ts";
import { ServerWatch } from "../server_watch.ts";
import type { OpenRequest } from "../open_request.ts";
import { Link, type Row, type Statement } from "./link/link.ts";
import { type Connection, Server, type ServerFacts } from "./link/server.ts";
import { checkSchema, migrate } from "./schema.ts";
import { StallWatch } from "./stall_watch.ts";

/**
 * What a connection is for. `commits`: commits, and the reads that must see them in order (store.S5). `sessions`:
 * renewals, which must not wait behind anything. `searches`: whatever may take longer.
 */
export type Purpose = "commits" | "sessions" | "searches";

/** A call of one of the functions in sql/. */
export interface FunctionCall {
  /** The store's operation, for faults. */
  readonly op: string;
  readonly on: Purpose;
  readonly name: string;
  readonly writes?: boolean;
}

/** 0 if that isn't known, as for a standby that was promoted. */
const PRIMARY_FOR_MS = `select case when coalesce(pg_last_wal_replay_lsn(), '0/0') = '0/0'
  then 1000 * extract(epoch from now() - pg_postmaster_start_time()) else 0 end`;

export class Database {
  readonly #server: Server;
  readonly #links: Readonly<Record<Purpose, Link>>;
  /** How often a connection was made. After each time, the server may be another one, which lacks some commits. */
  connections = 0;
  readonly watch = new ServerWatch(Date.now);
  /** Absent in a store that only reads. */
  readonly stalls: StallWatch | undefined;

  private constructor(server: Server, { warn, onlyReads }: OpenRequest) {
    this.#server = server;
    const link = () =>
      new Link(server, {
        connected: (connection) => this.#connected(connection),
        demoted: () => this.#all().forEach((one) => one.disconnect()),
        blocked: () => this.stalls?.lookSoon(),
      });
    this.#links = { commits: link(), sessions: link(), searches: link() };
    // Not on the other connections, whose calls may be waiting for the locks that it is to free.
    const options = { link: this.#links.searches, schema: server.schema, warn };
    this.stalls = onlyReads ? undefined : new StallWatch(options);
  }

  /** Connects, and creates or migrates the schema; rejects with a `Fault` (`store.open`). */
  static async open(request: OpenRequest): Promise<Database> {
    const { url, credentials, warn, shards, onlyReads } = request;
    const server = new Server(url, credentials, warn);
    const database = new Database(server, request);
    const { commits, sessions, searches } = database.#links;
    try {
      const { facts } = await commits.open();
      const risks = onlyReads ? [] : [...checkDurability(facts, request)];
      const refused = risks.find(({ level }) => level === "error");
      if (refused) throw new Fault("store.open", "mismatch", { message: refused.message });
      await Promise.all([sessions.open(), searches.open()]);
      // A migration would wait for the locks of a lost node.
      await database.stalls?.look();
      if (onlyReads) await checkSchema(commits, { server, facts, shards });
      else {
        await migrate(commits, { server, facts, shards });
        await database.call({ op: "open", on: "commits", name: "store_catch_up", writes: true });
      }
      // Some hosted servers refuse the question.
      const rows = await searches.run({ op: "open", text: PRIMARY_FOR_MS, writes: false }).catch(
        () => [],
      );
      database.watch.primaryFor(Number(rows[0]?.[0] ?? 0));
      for (const { message } of risks) warn(message);
      return database;
    } catch (thrown) {
      await database.close();
      throw thrown;
    }
  }

  /** The schema's name as it is written in a statement. */
  get schema(): string {
    return this.#server.schema;
  }

  get pipelineDepth(): number {
    return this.#links.commits.pipelineDepth;
  }

  /** The function's result: parsed if it is JSON, otherwise as text. Rejects with a `Fault`. */
  call<Result>(
    { op, on, name, writes = false }: FunctionCall,
    values: readonly unknown[] = [],
  ): Promise<Result> {
    const text = `select ${this.schema}.${name}(${values.map((_, at) => `$${at + 1}`)})`;
    return this.select(on, { op, text, values, writes });
  }

  /** The same for a statement that selects one value. */
  async select<Result>(on: Purpose, statement: Statement): Promise<Result> {
    return (await this.#links[on].run(statement))[0]?.[0] as Result;
  }

  /** Runs the statement of a commit, and returns its row. Rejects with a `Fault`. */
  async commit({ text, values }: { text: string; values: readonly unknown[] }): Promise<Row> {
    return (await this.#links.commits.run({ op: "apply", text, values, writes: true }))[0] as Row;
  }

  /** Lets the calls finish that were made before. Idempotent. */
  async close(): Promise<void> {
    this.stalls?.close();
    await Promise.all(this.#all().map((link) => link.close()));
  }

  #connected({ host }: Connection): void {
    this.connections++;
    this.watch.connected();
    for (const link of this.#all()) {
      if (link.connection?.host !== host) link.disconnect(); // (postgres.PD1)
    }
  }

  #all(): Link[] {
    return Object.values(this.#links);
  }
}

/** Settings with which jobs that were accepted can be lost. A node refuses the server if one is an error. */
export function* checkDurability(
  { fsync, synchronousCommit, role }: ServerFacts,
  { acceptDataLoss }: { readonly acceptDataLoss?: boolean },
): Generator<Finding> {
  if (!fsync) {
    const risk = "PostgreSQL runs with fsync off, so a power failure can destroy the store";
    yield (acceptDataLoss ? note : warning)("store", risk);
  }
  if (synchronousCommit !== "off") return;
  const risk = "PostgreSQL has synchronous_commit off, so its crash loses the jobs of the last " +
    `moments: run ALTER ROLE "${role}" SET synchronous_commit = on`;
  yield acceptDataLoss ? note("store", risk) : error("store", withWaiver(risk));
}

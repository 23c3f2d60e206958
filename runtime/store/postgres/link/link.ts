/**
 * Link: one connection, on which statements run in the order of their calls. It connects again when it has to.
 *
 * Behind a pooler, nothing is set for the session and no statement is prepared, so that each may run on another
 * connection to the server.
 *
 * Invariants: postgres.PL1. No call waits longer than `QUEUED_MS` to be sent, or longer than that and `ANSWER_MS`
 * for its answer.
 * postgres.PL2. A commit whose wait for the synchronous standby was cancelled is a `timeout`, although the server
 * reports success.
 * postgres.PL3. A statement that was given up is ended before the next one is sent, if the server still runs it.
 * postgres.PL4. On a slow connection, statements don't wait for the answers to earlier ones: otherwise a few reads
 * would keep every commit from being sent in time. Not behind a pooler, which may not keep them apart.
 * postgres.PL5. A connection that was given up doesn't stay in the server. It is reset; and without a pooler, the next
 * connection ends it, or else the server's keepalives do.
 * @module
 */
import { Fault } from "../../../fault.ts";
import {
  ANSWER_MS,
  PIPELINED_MAX,
  PREPARED_CHARS_MAX,
  PREPARED_MAX,
  QUEUED_CALLS_MAX,
  QUEUED_MS,
  RECONNECT_MS,
  SLOW_STATEMENTS,
} from "../limits.ts";
import END_ABANDONED from "../sql/end_abandoned.sql" with { type: "text" };
import KEEP_ALIVE from "../sql/keep_alive.sql" with { type: "text" };
import { faultOf, isRefusal, LOCK_TIMEOUT, stateOf } from "./faults.ts";
import { type Connection, destroy, type Server } from "./server.ts";

const READ_ONLY = "25006";

export interface Statement {
  /** The store's operation, for faults. */
  readonly op: string;
  /** Without `values`, it may be several statements, which are one transaction. */
  readonly text: string;
  readonly values?: readonly unknown[];
  readonly writes: boolean;
  /** Default: `ANSWER_MS`. */
  readonly answerMs?: number;
}

/** The columns of a row: JSON is parsed, all other types are text. */
export type Row = readonly unknown[];

interface Call extends PromiseWithResolvers<Row[]> {
  readonly statement: Statement;
  readonly queuedAtMs: number;
}

/** What a link tells its owner. */
export interface LinkEvents {
  connected?(connection: Connection): void;
  /** The server has refused a write because it is no longer the primary. */
  demoted?(): void;
  /** A statement has waited for a lock in vain. */
  blocked?(): void;
}

/** See the module. */
export class Link {
  readonly #server: Server;
  readonly #events: LinkEvents;
  /** Begins the text of each statement, so that it can be found in `pg_stat_activity`, also by other nodes. */
  readonly #mark = `/* orrery ${crypto.randomUUID().slice(0, 13)} */ `;
  readonly #closing = new AbortController();
  #queue: Call[] = [];
  #queueTimer: ReturnType<typeof setTimeout> | undefined;
  #connection: Connection | undefined;
  #working: Promise<void> | undefined;
  #lastFailure: { readonly error: unknown; readonly atMs: number } | undefined;
  #underWay = 0;
  #slowInRow = SLOW_STATEMENTS.map(() => 0);
  /** Lets the work go on, after a call has come or ended. */
  #resume = () => {};
  /** The connection of a statement that was given up, until the server was told. */
  #abandoned: Connection | undefined;
  /** The server doesn't say of which statement, so it holds for all writes under way (postgres.PL2). */
  #isUnreplicated = false;

  constructor(server: Server, events: LinkEvents = {}) {
    this.#server = server;
    this.#events = events;
  }

  /** Undefined while there is none. */
  get connection(): Connection | undefined {
    return this.#connection;
  }

  /** Connects before the first call, with all the patience that the URL allows; rejects with a `Fault`. */
  async open(): Promise<Connection> {
    return await this.#connect();
  }

  /** Rejects with a `Fault`. */
  run(statement: Statement): Promise<Row[]> {
    if (this.#closing.signal.aborted) {
      return Promise.reject(refusal(statement, "unavailable", "the store was closed"));
    }
    if (this.#queue.length >= QUEUED_CALLS_MAX) {
      const message = `${QUEUED_CALLS_MAX} calls are waiting for PostgreSQL`;
      return Promise.reject(refusal(statement, "overloaded", message));
    }
    const call = { statement, queuedAtMs: performance.now(), ...Promise.withResolvers<Row[]>() };
    this.#queue.push(call);
    this.#working ??= this.#work();
    if (this.#mayPipeline) this.#resume();
    if (this.#queue.length > 0) this.#watchQueue();
    return call.promise;
  }

  /** Drops the connection; the next call looks for the primary again. */
  disconnect(): void {
    this.#connection?.reset(); // (postgres.PL5)
    this.#connection = undefined;
  }

  /** Lets the calls finish that were made before. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    await this.#working;
    clearTimeout(this.#queueTimer);
    const connection = this.#connection;
    if (connection === undefined) return;
    this.#connection = undefined;
    // The farewell keeps a complaint out of the server's log. A server that hangs never answers it.
    const timer = setTimeout(() => destroy(connection.client), RECONNECT_MS);
    await connection.client.end().finally(() => clearTimeout(timer));
  }

  async #work(): Promise<void> {
    do {
      if (this.#underWay > 0 && !(this.#mayPipeline && this.#queue.length > 0)) {
        await new Promise<void>((resume) => this.#resume = resume);
        continue;
      }
      const connection = this.#connection ?? await this.#reconnect();
      const call = connection && this.#queue.shift();
      if (call) void this.#perform(connection, call);
    } while (this.#queue.length + this.#underWay > 0);
    this.#working = undefined;
  }

  /** How many statements may be under way at present (postgres.PL4). */
  get pipelineDepth(): number {
    const isSlow = SLOW_STATEMENTS.some(({ count }, at) => this.#slowInRow[at]! >= count);
    return isSlow && this.#connection?.prepared && !this.#isUnreplicated ? PIPELINED_MAX : 1;
  }

  get #mayPipeline(): boolean {
    return this.#underWay < this.pipelineDepth;
  }

  async #perform(connection: Connection, { statement, queuedAtMs, resolve, reject }: Call) {
    const sentMs = performance.now();
    // Behind others, it does the rest of its waiting in the server (postgres.PL1).
    const answerMs = Math.round(queuedAtMs + QUEUED_MS + ANSWER_MS - sentMs);
    const timed = this.#underWay++ === 0 ? statement : { answerMs, ...statement };
    await this.#send(connection, timed).then(resolve, reject);
    const tookMs = performance.now() - sentMs;
    this.#slowInRow = SLOW_STATEMENTS.map(({ ms }, at) =>
      tookMs >= ms ? this.#slowInRow[at]! + 1 : 0
    );
    if (--this.#underWay === 0) this.#isUnreplicated = false;
    this.#resume();
  }

  /** If that fails, so do all calls that wait. */
  async #reconnect(): Promise<Connection | undefined> {
    let failure = this.#lastFailure;
    if (failure === undefined || performance.now() - failure.atMs >= RECONNECT_MS) {
      try {
        return await this.#connect();
      } catch (error) {
        failure = this.#lastFailure = { error, atMs: performance.now() };
      }
    }
    for (const { statement, reject } of this.#queue.splice(0)) {
      reject(faultOf(statement.op, failure.error));
    }
  }

  async #connect(): Promise<Connection> {
    const connection = await this.#server.connect(this.#closing.signal);
    connection.client.on("error", () => this.#connection === connection && this.disconnect());
    connection.client.on("notice", ({ routine }) => {
      if (routine === "SyncRepWaitForLSN") this.#isUnreplicated = true;
    });
    this.#connection = connection;
    this.#lastFailure = undefined;
    this.#slowInRow.fill(0);
    this.#events.connected?.(connection);
    if (connection.isDirect && this.#server.address.keepAliveMs !== null) { // (postgres.PL5)
      // Nothing waits for its answer, and a role may lack the right to do this.
      const text = this.#mark + KEEP_ALIVE;
      connection.client.query({ text, values: [], rowMode: "array" }).catch(() => {});
    }
    if (this.#abandoned !== undefined) { // (postgres.PL3, postgres.PL5)
      const values = [this.#mark, this.#abandoned.isDirect ? this.#abandoned.facts.pid : null];
      const statement = { op: "open", text: END_ABANDONED, values, writes: false };
      await this.#send(connection, statement, "").catch((error) => {
        // A role may lack the right to do this.
        if (this.#connection !== connection) throw error;
      });
      this.#abandoned = undefined;
    }
    return connection;
  }

  async #send(connection: Connection, statement: Statement, mark = this.#mark): Promise<Row[]> {
    const { op, text, values = [], writes, answerMs = ANSWER_MS } = statement;
    let isLate = false;
    const timer = setTimeout(() => {
      isLate = true;
      connection.reset();
    }, answerMs);
    try {
      const { rows = [] } = await connection.client.query({
        name: values.length > 0 ? nameOf(text, connection) : undefined,
        text: mark + text,
        values,
        rowMode: "array",
      });
      if (!this.#isUnreplicated || !writes) return rows;
    } catch (error) {
      if (!isRefusal(error)) {
        this.#abandoned ??= connection;
        if (this.#connection === connection) this.disconnect();
      }
      if (stateOf(error) === READ_ONLY) this.#events.demoted?.();
      if (stateOf(error) === LOCK_TIMEOUT) this.#events.blocked?.();
      throw faultOf(op, isLate ? new Error(lateness(statement, connection)) : error, writes);
    } finally {
      clearTimeout(timer);
    }
    const message = "PostgreSQL committed without the synchronous standby";
    throw refusal(statement, "timeout", message); // (postgres.PL2)
  }

  /** Refuses calls that have waited too long (postgres.PL1). */
  #watchQueue(): void {
    const oldest = this.#queue[0];
    if (oldest === undefined || this.#queueTimer !== undefined) return;
    this.#queueTimer = setTimeout(() => {
      this.#queueTimer = undefined;
      const lateMs = performance.now() - QUEUED_MS;
      while ((this.#queue[0]?.queuedAtMs ?? Infinity) <= lateMs) {
        const { statement, reject } = this.#queue.shift() as Call;
        const message = `PostgreSQL has not answered for ${QUEUED_MS / 1_000} s`;
        reject(refusal(statement, "unavailable", message));
      }
      this.#watchQueue();
    }, Math.max(0, oldest.queuedAtMs + QUEUED_MS - performance.now()));
  }
}

/** Undefined if the statement is not to be prepared. */
function nameOf(text: string, { prepared }: Connection): string | undefined {
  if (prepared === null || text.length > PREPARED_CHARS_MAX) return undefined;
  if (!prepared.has(text) && prepared.size < PREPARED_MAX) prepared.set(text, `s${prepared.size}`);
  return prepared.get(text);
}

function lateness({ writes, answerMs = ANSWER_MS }: Statement, { facts }: Connection): string {
  const hint = writes && facts.standbyNames !== "" ? "; its synchronous standby may be away" : "";
  return `no answer within ${answerMs / 1_000} s${hint}`;
}

function refusal({ op }: Statement, code: Fault["code"], message: string): Fault {
  return new Fault(`store.${op}`, code, { message });
}

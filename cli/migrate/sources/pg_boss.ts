/**
 * PgBoss: reads the queues of pg-boss 9 to 12 from their PostgreSQL.
 *
 * Intuition: all is read in one read-only transaction (migrate.M3), so each job is seen exactly once. Rows come as JSON,
 * because versions have different columns; payloads come as text, digit by digit.
 *
 * Not here: what they become (pg_boss_entries.ts).
 * @module
 */
import { withCertificateAdvice } from "../../../runtime/certificate_advice.ts";
import { serverCheck } from "../../../runtime/server_check_driver.ts";
import { PLAIN_PASSWORD, refusePlainPassword } from "../../../runtime/plain_password_driver.ts";
import { type Postgres, postgresClient } from "../deps.ts";
import { type Entry, SourceUnreachable, type StoreOptions } from "../entry.ts";
import { ranked } from "../fields.ts";
import { jobEntry, queueEntries, type Row, rowOf, scheduleEntry } from "./pg_boss_entries.ts";

const PAGE_JOBS = 500;
const CONNECT_MS_MAX = 10_000;
/** The first page waits for all jobs to be sorted. */
const ANSWER_MS_MAX = 120_000;
/** The queue that `$1` names, or all but pg-boss's own. */
const CHOSEN = "name = coalesce($1, name) AND name !~ '^__pgboss__'";
const COLUMNS = "to_jsonb(t) - 'data' - 'output' AS fields, data::text";
const UNFINISHED = "state::text IN ('created', 'retry', 'active')";

interface Selected {
  readonly fields: object;
  readonly data?: string | null;
}

/** The entries of all queues. Rejects with {@link SourceUnreachable}, or with what is wrong with the options. */
export async function* pgBossEntries(url: URL, options: StoreOptions): AsyncGenerator<Entry> {
  const { Client } = await postgresClient();
  const db = new Client({
    connectionString: url.href,
    application_name: "orrery import",
    connectionTimeoutMillis: CONNECT_MS_MAX,
    query_timeout: ANSWER_MS_MAX,
  });
  // The client has read the URL's sslmode and files into these options, unless it will do without TLS.
  const { connection } = db;
  if (connection.ssl === true) connection.ssl = {};
  if (connection.ssl) {
    connection.ssl.checkServerIdentity = serverCheck(connection.ssl.checkServerIdentity);
  }
  let isRefused = false;
  const hasMode = ["sslmode", "ssl"].some((name) => url.searchParams.has(name));
  if (!connection.ssl && !hasMode) refusePlainPassword(connection, db.host, () => isRefused = true);
  let isConnected = false;
  db.on("error", () => isConnected = false);
  try {
    await db.connect();
    isConnected = true;
    await db.query("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
    await db.query("SET LOCAL intervalstyle = 'iso_8601'");
    yield* entriesOf(db, options);
  } catch (error) {
    const { message, code = "", severity } = error as Error & { code?: string; severity?: string };
    if (isRefused) throw new Error(`PostgreSQL at ${url.host}: ${PLAIN_PASSWORD}`);
    if (message.startsWith("SASL")) {
      throw new Error(
        `PostgreSQL at ${url.host} asks for a password: give it in the URL or as PGPASSWORD`,
      );
    }
    // Class 57 is a server that starts or stops.
    const isLost = severity === undefined ? !isConnected : code.startsWith("57");
    const why = withCertificateAdvice(message || code, "sslrootcert in the URL");
    throw new (isLost ? SourceUnreachable : Error)(`PostgreSQL at ${url.host}: ${why}`);
  } finally {
    await db.end();
  }
}

async function* entriesOf(db: Postgres, options: StoreOptions): AsyncGenerator<Entry> {
  const { prefix = "pgboss", queue = null } = options;
  const tables = await tablesOf(db, prefix);
  const from = (table: string) => `FROM ${db.escapeIdentifier(prefix)}.${table} t WHERE ${CHOSEN}`;
  const select = async <Found>(sql: string) => (await db.query<Found>(sql, [queue])).rows;
  const rows = async (table: string, columns = "to_jsonb(t) AS fields"): Promise<Row[]> =>
    tables.includes(table)
      ? (await select<Selected>(`SELECT ${columns} ${from(table)} ORDER BY name`)).map(rowOf)
      : [];
  const [queues, schedules] = [await rows("queue"), await rows("schedule", COLUMNS)];
  const priorities = await select<{ name: string; priority: number }>(
    `SELECT DISTINCT name, priority ${from("job")} AND ${UNFINISHED}`,
  );
  if (queue !== null && queues.length + schedules.length + priorities.length === 0) {
    throw new Error(`there is no queue ${queue} in the schema ${prefix}`);
  }
  yield* instancesOf(db);
  const ofSchedules = schedules.map(({ name, options }) => ({ name, priority: 0, ...options }));
  const levels = new Map(
    [...Map.groupBy([...priorities, ...ofSchedules], ({ name }) => name)]
      .map(([name, all]) => [name, ranked([0, ...all.map(({ priority }) => priority)])]),
  );
  const context = { ...options, levels, queues: new Map(queues.map((row) => [row.name, row])) };
  yield* queues.flatMap(queueEntries);
  yield* schedules.map((row) => scheduleEntry(row, context));
  for (const { name, event } of await rows("subscription")) {
    yield { kind: "skipped", from: `${name} on ${event}`, why: "is a subscription to an event" };
  }
  // Version 9, which has no table of queues, writes columns without `_`.
  const order = tables.includes("queue") ? "created_on" : "createdon";
  await select(
    `DECLARE jobs CURSOR FOR SELECT ${COLUMNS} ${
      from("job")
    } AND ${UNFINISHED} ORDER BY ${order}, id`,
  );
  for (let count = PAGE_JOBS; count === PAGE_JOBS;) {
    const page = await db.query<Selected>(`FETCH ${PAGE_JOBS} FROM jobs`);
    count = page.rows.length;
    yield* page.rows.map((row) => jobEntry(rowOf(row), context));
  }
  const finished = await select<Record<string, string>>(
    `SELECT name, state, count(*) ${from("job")} AND NOT ${UNFINISHED} GROUP BY 1, 2 ORDER BY 1, 2`,
  );
  for (const { name, state, count } of finished) {
    yield { kind: "note", from: `${name} (${count})`, text: `${state} jobs are not imported` };
  }
}

/** Throws when they are not pg-boss's. */
async function tablesOf(db: Postgres, schema: string): Promise<readonly string[]> {
  const { rows } = await db.query<{ name: string; tables: string[] }>(
    `SELECT schemaname AS name, array_agg(tablename::text) AS tables FROM pg_tables GROUP BY 1
     HAVING array_agg(tablename::text) @> '{job,schedule,version}' ORDER BY 1`,
  );
  const found = rows.find(({ name }) => name === schema);
  if (found !== undefined) return found.tables;
  const hint = rows.map(({ name }) => `--prefix ${name}`).join(" or ") || "another database";
  throw new Error(`pg-boss has no tables in the schema ${schema}: try ${hint}`);
}

async function* instancesOf(db: Postgres): AsyncGenerator<Entry> {
  const { rows } = await db.query(
    "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name ~ '^pgboss'",
  );
  const text = "pg-boss is connected to the database: stop it, or jobs run twice";
  if (rows.length > 0) yield { kind: "in-use", text };
}

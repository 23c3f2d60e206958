/**
 * Stores: each kind of store as texts, and how the texts restore the same data in an empty one.
 *
 * Only the databases' own commands are used here, so that a change of Orrery's drivers changes nothing.
 * @module
 */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { Redis } from "../../runtime/deps.ts";
import { MongoClient } from "../../runtime/store/mongodb/deps.ts";
import { isInstalled } from "../../tools/programs.ts";
import { BSON } from "../databases/deps.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";
import { HAS_POSTGRES, PostgresProcess, program } from "../support/postgres_process.ts";
import { RedisProcess } from "../support/redis_process.ts";

/**
 * Statements of SQLite; commands of Redis with their arguments, bytes as characters; the lines of a dump of PostgreSQL;
 * or commands of MongoDB in extended JSON.
 */
export type Texts = readonly (string | readonly string[])[];

/** A store that is empty at first. */
export interface DumpedStore extends AsyncDisposable {
  /** The value for `--store`. */
  readonly url: string;
  /** Only PostgreSQL has it. */
  readonly postgres?: PostgresProcess;
  dump(): Promise<Texts> | Texts;
  restore(texts: Texts): Promise<void> | void;
}

/** How to start each kind, and whether this machine can. */
export const STORES = {
  sqlite: { start: startSqlite, isInstalled: true },
  redis: { start: startRedis, isInstalled: isInstalled("redis-server") },
  postgres: { start: startPostgres, isInstalled: HAS_POSTGRES },
  mongodb: { start: startMongo, isInstalled: HAS_MONGODB },
} as const;

export type StoreKind = keyof typeof STORES;

async function startSqlite(): Promise<DumpedStore> {
  const folder = await Deno.makeTempDir({ prefix: "orrery-stored-" });
  const path = `${folder}/orrery.db`;
  return {
    url: `sqlite:${path}`,
    dump: () => statementsOf(path),
    restore(texts) {
      const database = new DatabaseSync(path);
      database.exec(texts.join(";\n"));
      database.close();
    },
    [Symbol.asyncDispose]: () => Deno.remove(folder, { recursive: true }),
  };
}

/** Every table and row of a file. */
function statementsOf(path: string): string[] {
  const database = new DatabaseSync(path);
  const texts = (sql: string) => database.prepare(sql).all().map((row) => String(row["text"]));
  const tables = texts("SELECT name text FROM sqlite_master WHERE type = 'table'");
  const rows = tables.flatMap((table) => {
    const columns = texts(`SELECT name text FROM pragma_table_info('${table}')`);
    const values = columns.map((column) => `quote("${column}")`).join(" || ',' || ");
    return texts(`SELECT 'INSERT INTO ${table} VALUES(' || ${values} || ')' text FROM ${table}`);
  });
  const version = database.prepare("PRAGMA user_version").get()?.["user_version"];
  const shapes = texts("SELECT sql text FROM sqlite_master WHERE sql IS NOT NULL");
  const application = database.prepare("PRAGMA application_id").get()?.["application_id"];
  const marks = [`PRAGMA user_version = ${version}`, `PRAGMA application_id = ${application}`];
  database.close();
  return [...marks, ...shapes, ...rows];
}

async function startRedis(): Promise<DumpedStore> {
  const server = await RedisProcess.start();
  return {
    url: server.url,
    dump: () => commandsOf(server.url),
    async restore(texts) {
      const redis = new Redis(server.url);
      const commands = texts as readonly (readonly [string, ...string[]])[];
      await Promise.all(
        commands.map(([command, ...values]) =>
          redis.call(command, values.map((value) => Buffer.from(value, "latin1")))
        ),
      );
      redis.disconnect();
    },
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

/** How to read and restore a key of each type. */
const WRITERS: Readonly<Record<string, readonly [read: readonly string[], write: string]>> = {
  string: [["GET"], "SET"],
  hash: [["HGETALL"], "HSET"],
  list: [["LRANGE", "0", "-1"], "RPUSH"],
  set: [["SMEMBERS"], "SADD"],
  zset: [["ZRANGE", "0", "-1", "WITHSCORES"], "ZADD"],
};

/** Every key of a server, except those that expire. */
async function commandsOf(url: string): Promise<string[][]> {
  const redis = new Redis(url);
  const call = async (command: string, ...args: (string | Buffer)[]): Promise<string[]> => {
    const answer = await redis.callBuffer(command, args);
    return [answer].flat(2).map((part) =>
      Buffer.isBuffer(part) ? part.toString("latin1") : `${part}`
    );
  };
  const commands: string[][] = [];
  for (const key of (await call("KEYS", "*")).sort()) {
    const bytes = Buffer.from(key, "latin1");
    const [type = ""] = await call("TYPE", bytes);
    if (type === "none") continue; // A running node has deleted it meanwhile.
    const [[read = "", ...range], write] = WRITERS[type] ?? [[], ""];
    const values = await call(read, bytes, ...range);
    if (type === "zset") {
      for (let at = 0; at < values.length; at += 2) {
        values.splice(at, 2, values[at + 1] as string, values[at] as string);
      }
    }
    const [lives = ""] = await call("PTTL", bytes);
    if (lives === "-1") commands.push([write, key, ...values]);
  }
  redis.disconnect();
  return commands;
}

/** The headings of pg_dump, and its commands for psql. */
const NOT_SQL = /^--\n(--.*\n)+?--\n|^-- Dumped .*\n|^\\(un)?restrict .*\n/gm;

/** It has the role `shop`, which a dump may name but doesn't create. */
async function startPostgres(): Promise<DumpedStore> {
  const postgres = await PostgresProcess.start();
  await postgres.sql("create role shop");
  return {
    url: postgres.url,
    postgres,
    async dump() {
      const args = [
        "-h",
        "127.0.0.1",
        "-p",
        `${postgres.port}`,
        "-U",
        "postgres",
        "--inserts",
        "app",
      ];
      const { success, stdout } = await new Deno.Command(program("pg_dump"), {
        args,
        stderr: "inherit",
      }).output();
      assert.ok(success);
      const text = new TextDecoder().decode(stdout);
      return text.replaceAll(NOT_SQL, "").replaceAll(/\n{3,}/g, "\n\n").split("\n");
    },
    restore: async (lines) => void await postgres.sql(lines.join("\n")),
    [Symbol.asyncDispose]: () => postgres[Symbol.asyncDispose](),
  };
}

/** Keeps the types of numbers. */
const EXACT = { relaxed: false };

async function startMongo(): Promise<DumpedStore> {
  const server = await MongoProcess.start();
  const client = new MongoClient(server.url);
  const database = client.db();
  return {
    url: server.url,
    async dump() {
      const commands: object[] = [];
      const collections = await database.listCollections({}, { nameOnly: false }).toArray();
      for (const { name, options } of collections.sort((a, b) => a.name < b.name ? -1 : 1)) {
        commands.push({ create: name, ...options });
        const collection = database.collection(name);
        const indexes = (await collection.indexes()).filter((one) => one.name !== "_id_");
        if (indexes.length > 0) commands.push({ createIndexes: name, indexes });
        for await (const document of collection.find({}, { promoteValues: false })) {
          commands.push({ insert: name, documents: [document] });
        }
      }
      return commands.map((command) => BSON.EJSON.stringify(command, EXACT));
    },
    async restore(texts) {
      const commands = [];
      for (const text of texts) {
        const command = BSON.EJSON.parse(text as string, EXACT);
        const last = commands.at(-1);
        if (command.insert && command.insert === last?.insert) {
          last.documents.push(...command.documents);
        } else commands.push(command);
      }
      for (const command of commands) {
        const { writeErrors } = await database.command(command);
        assert.equal(writeErrors, undefined);
      }
    },
    async [Symbol.asyncDispose]() {
      await client.close();
      await server[Symbol.asyncDispose]();
    },
  };
}

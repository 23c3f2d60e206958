/**
 * Creates a store's texts: `deno run -A tests/stored/make.ts VERSION sqlite|redis`. That release's own code, from git,
 * writes them.
 *
 * A node gets data and is killed, so that the store has a running job. The texts restore the same data in an empty
 * store: statements of SQLite, or commands of Redis.
 * @module
 */
import { Buffer } from "node:buffer";
import { DatabaseSync } from "node:sqlite";
import { Redis } from "../../runtime/deps.ts";
import { folderOfRelease, type Release } from "../support/previous_release.ts";
import { Receiver } from "../support/receiver.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { Workspace } from "../support/workspace.ts";
import { fillSince02, finishSince02, MAKER_HANDLER, READ_SINCE_0_2 } from "./since_0_2.ts";
import { type Answers, configOf, fill, type Message, readAll, tellHook } from "./world.ts";

/** A store as text, and the API's answers of the program that wrote it. */
export interface StoredWorld {
  /** For SQLite statements, for Redis commands with their arguments, bytes as characters. */
  readonly texts: readonly (string | readonly string[])[];
  readonly answers: Answers;
  /** The messages to receivers, by their path. */
  readonly told: Readonly<Record<string, Message>>;
  /** An API key that is in the store; absent: there is none. */
  readonly key?: string;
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

async function make(version: Release, kind: string): Promise<StoredWorld> {
  await using receiver = Receiver.start();
  await using redis = kind === "redis" ? await RedisProcess.start() : undefined;
  await using workspace = await Workspace.create({
    handlers: ["flaky", "stepwise", "talkative"],
    config: configOf(receiver.url),
  });
  const isFirst = version === "0.1.0";
  if (!isFirst) await workspace.writeHandler("maker", MAKER_HANDLER);
  const source = await folderOfRelease(version);
  const { node, client } = await workspace.serve({ source, ...(redis && { store: redis.url }) });
  await fill(client);
  if (!isFirst) await fillSince02(client);
  const told = await tellHook(client, receiver);
  const answers = await readAll(client, isFirst ? [] : READ_SINCE_0_2);
  const key = isFirst ? undefined : await finishSince02(client);
  await node.end("SIGKILL");
  const texts = redis === undefined
    ? statementsOf(workspace.path("orrery.db"))
    : await commandsOf(redis.url);
  return { texts, answers, told, ...(key && { key }) };
}

if (import.meta.main) {
  const [version, kind] = Deno.args as [Release, string];
  const path = new URL(`${version}/${kind}.json`, import.meta.url);
  await Deno.writeTextFile(path, `${JSON.stringify(await make(version, kind), null, 2)}\n`);
}

/**
 * The checks of `orrery doctor` for PostgreSQL: what a starting node checks, and then vacuum, connections, standbys,
 * distance and clock. Writes nothing.
 * @module
 */
import {
  error,
  type Findings,
  mebibytes,
  NO_STORE,
  note,
  ok,
  OLD_SCHEMA,
  warning,
} from "../../finding.ts";
import type { ExamineRequest } from "../open_request.ts";
import { checkServerClock } from "../server_clock_driver.ts";
import { checkDurability } from "./database.ts";
import { Link } from "./link/link.ts";
import { Server, type ServerFacts } from "./link/server.ts";
import { checkSchema } from "./schema.ts";
import HEALTH from "./sql/health.sql" with { type: "text" };

/** A snapshot is old when it has been open this long. */
const OLD_SECONDS = 60;
/** Those of two nodes, as during a deploy. */
const FREE_CONNECTIONS_MIN = 6;
/** So many migrations give sessions the form in which they are read. */
const SESSIONS_MIGRATIONS = 5;

/** The answer of sql/health.sql. */
interface Health {
  readonly autovacuum: boolean;
  readonly freeConnections: number;
  readonly standbys: readonly string[];
  readonly bytes: number;
  readonly holder: SnapshotHolder | null;
}

interface SnapshotHolder {
  readonly kind: "session" | "standby" | "prepared" | "slot";
  readonly name: string;
  readonly who: string;
  /** Null if the server doesn't tell this role. */
  readonly seconds: number | null;
  /** Its age, as the number of transactions since. */
  readonly transactions: number;
}

/** Throws what keeps a node from starting. */
export async function* examine({ store, shards, wallMs }: ExamineRequest): Findings {
  const warnings: string[] = [];
  const server = new Server(store.url, store, (message) => warnings.push(message));
  for (const message of warnings) {
    yield (server.address.warnings.includes(message) ? note : warning)("store", message);
  }
  const link = new Link(server);
  const read = async (text: string, ...values: unknown[]) =>
    (await link.run({ op: "open", text, values, writes: false }))[0]?.[0];
  try {
    const { facts } = await link.open();
    const health = await read(HEALTH, server.address.schema) as Health;
    yield* checkDurability(facts, store);
    yield* checkStandbys(facts, { ...health, isRequired: store.durability === "replicated" });
    yield* checkUpkeep(health);
    const serverMs = async () => 1_000 * Number(await read("select extract(epoch from now())"));
    yield* checkServerClock({ title: "PostgreSQL", serverMs, wallMs });
    const { hasRows, done } = await checkSchema(link, { server, facts, shards });
    if (!hasRows) return yield NO_STORE;
    if (done < SESSIONS_MIGRATIONS) yield OLD_SCHEMA;
    const { holder, bytes } = health;
    if (holder !== null) {
      const estimate = `select ${server.schema}.store_seconds_since($1)`;
      const seconds = holder.seconds ?? Number(await read(estimate, holder.transactions));
      if (seconds >= OLD_SECONDS) yield warning("store", oldSnapshot(holder, seconds));
    }
    const where = `the schema ${server.schema} of PostgreSQL ${facts.versionName}`;
    yield ok("store", `${mebibytes(bytes)} in ${where}`);
  } finally {
    await link.close();
  }
}

function* checkStandbys(
  { standbyNames, synchronousCommit }: ServerFacts,
  { standbys, isRequired }: Pick<Health, "standbys"> & { readonly isRequired: boolean },
): Findings {
  const waits = standbyNames !== "" && !["off", "local"].includes(synchronousCommit);
  if (isRequired && !waits) {
    yield error(
      "store.durability",
      "PostgreSQL's commits wait for no standby, so the node refuses writes: set " +
        "synchronous_standby_names, and synchronous_commit to on",
    );
  }
  if (!waits) return;
  // `a, b`, `2 (a, b)` or `ANY 2 (a, "b")`.
  const [, count = "1", list = standbyNames] =
    /^\s*(?:any|first)?\s*(\d+)\s*\((.*)\)/i.exec(standbyNames) ?? [];
  const names = [...list.toLowerCase().matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)]
    .map(([plain, quoted]) => quoted?.replaceAll('""', '"') ?? plain);
  const connected = standbys.filter((name) => names.includes("*") || names.includes(name)).length;
  if (connected === 0) {
    yield error(
      "store",
      "PostgreSQL's commits wait for a synchronous standby, and none is connected: start it, or " +
        "empty synchronous_standby_names",
    );
  } else if (connected < Number(count)) {
    yield error(
      "store",
      `PostgreSQL's commits wait for ${count} synchronous standbys, and only ${connected} of them ` +
        "can answer: start the others, or lower the number in synchronous_standby_names",
    );
  }
}

function* checkUpkeep({ autovacuum, freeConnections }: Health): Findings {
  if (!autovacuum) {
    yield warning("store", "autovacuum is off, so the store's tables grow without end: turn it on");
  }
  if (freeConnections < FREE_CONNECTIONS_MIN) {
    yield warning(
      "store",
      `PostgreSQL has ${Math.max(0, freeConnections)} free connections, and each node needs 3: ` +
        "raise max_connections or the CONNECTION LIMIT of the role or database, or use a pooler",
    );
  }
}

function oldSnapshot(holder: SnapshotHolder, seconds: number): string {
  const [who, remedy] = described(holder);
  return `${who} has held an old snapshot for at least ${Math.floor(seconds / 60)} min, so ` +
    `vacuum can't remove finished jobs and the tables grow: ${remedy}`;
}

function described({ kind, name, who }: SnapshotHolder): [who: string, remedy: string] {
  switch (kind) {
    case "session":
      return [
        `the session ${name} (${who})`,
        `end its transaction, or run SELECT pg_terminate_backend(${name})`,
      ];
    case "standby":
      return [`the standby (${who})`, "end its long query, or turn off hot_standby_feedback"];
    case "prepared":
      return [`the prepared transaction ${name} (${who})`, "commit it or roll it back"];
    case "slot":
      return [`the replication slot ${name}`, "let its standby catch up, or drop the slot"];
  }
}

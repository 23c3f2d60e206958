/**
 * Transaction: submits a job with `orrery.submit`, through the application's own connection to PostgreSQL.
 * @module
 */
import { withWholeDelay } from "../../../runtime/whole_delay.ts";
import { UnsendableError } from "./failures.ts";
import { writeJson } from "./json_text.ts";
import type { SubmitOptions } from "./shapes.ts";

/**
 * Where the statement runs: anything with the `query` of `pg`, or a function for tagged templates. docs/reference/sql.md has
 * adapters for Prisma, Drizzle, Knex, Kysely and Sequelize.
 */
export type SqlTransaction =
  | { query(text: string, values: (string | null)[]): PromiseLike<unknown> }
  | ((strings: TemplateStringsArray, ...values: (string | null)[]) => PromiseLike<unknown>);

const SEQUELIZE = "{ query: (text, bind) => sequelize.query(text, { bind, transaction }) }";

/** The options of a job that is submitted in a transaction. */
export interface TransactionOptions
  extends Omit<SubmitOptions, "signal" | "debounce" | "throttle" | "keepPlace" | "keyInherited"> {
  /** The store's schema; default: `orrery`. */
  readonly schema?: string;
}

/** Objects that are easily passed by mistake: a method that tells them, and what to pass instead. */
const ADAPTERS: readonly (readonly [method: string, library: string, adapter: string])[] = [
  ["$queryRaw", "Prisma", "(...query) => tx.$queryRaw(...query)"],
  ["selectDistinctOn", "Drizzle", "(...query) => tx.execute(sql(...query))"],
  ["queryBuilder", "Knex", '(parts, ...values) => trx.raw(parts.join("?"), values)'],
  ["selectFrom", "Kysely", "(...query) => sql(...query).execute(trx)"],
  ["afterCommit", "Sequelize", SEQUELIZE],
  ["getQueryInterface", "Sequelize", SEQUELIZE],
];

/** Pools, which run a statement on any of their connections: a member that tells them, and what to pass instead. */
const POOLS: readonly (readonly [member: string, pool: string, instead: string])[] = [
  ["idleCount", "a pool of pg", "the client of pool.connect() that has begun the transaction"],
  ["reserve", "the pool of postgres.js", "the sql that sql.begin gives its callback"],
  ["createQueryRunner", "a DataSource of TypeORM", "the transaction's manager"],
];

/** Returns the job's id. Rejects with the driver's error if the database refuses the job. */
export async function submitInTransaction(
  transaction: SqlTransaction,
  { name, payload }: { readonly name: string; readonly payload: unknown },
  { schema = "orrery", idempotencyKey, ...options }: TransactionOptions,
): Promise<string> {
  checkTransaction(transaction);
  refusePool(transaction);
  if (!/^[\w-]+$/.test(schema)) {
    throw new UnsendableError("schema must consist of letters, digits, _ and -");
  }
  // All values are sent as text, so that no driver encodes the JSON again.
  const parts = [
    `select "${schema}".submit(`,
    "::text, ",
    "::text, idempotency_key => ",
    "::text, options => ",
    "::text::jsonb) as id",
  ];
  const values = [
    name,
    writeJson(payload ?? null, "payload"),
    idempotencyKey ?? null,
    writeJson(withWholeDelay(options)),
  ];
  const result = typeof transaction === "function"
    ? await transaction(Object.assign(parts, { raw: [...parts] }), ...values)
    : await transaction.query(parts.reduce((text, part, at) => `${text}$${at}${part}`), values);
  const id = idIn(result);
  if (id !== undefined) return id;
  throw new TypeError(
    "submitIn: the transaction's query did not resolve with its rows, so the job's id is unknown: " +
      "roll the transaction back, and let your adapter return what the driver returns",
  );
}

function checkTransaction(transaction: unknown): void {
  const has = (method: string) => typeof Object(transaction)[method] === "function";
  const [, library, adapter] = ADAPTERS.find(([method]) => has(method)) ?? [];
  if (library !== undefined) {
    throw new UnsendableError(`submitIn needs an adapter for ${library}: pass ${adapter}`);
  }
  if (typeof transaction === "function" || has("query")) return;
  throw new UnsendableError(
    "submitIn needs a connection with a method `query(text, values)`, or a function for tagged templates",
  );
}

function refusePool(transaction: SqlTransaction): void {
  const [, pool, instead] = POOLS.find(([member]) => member in transaction) ?? [];
  // A transaction of Bun's driver has `reserve` too.
  if (pool === undefined || "savepoint" in transaction) return;
  throw new UnsendableError(
    `submitIn got ${pool}, so the job would exist even if you roll back: pass ${instead}. ` +
      "Without a transaction, use submit",
  );
}

/** Drivers resolve with the rows, `{ rows }`, `[rows, metadata]` or the one row, which may be a list of values. */
function idIn(result: unknown): string | undefined {
  if (typeof result === "string") return result;
  if (typeof result !== "object" || result === null) return undefined;
  if (Array.isArray(result)) return idIn(result[0]);
  const { rows, id } = result as { rows?: unknown; id?: unknown };
  return rows !== undefined ? idIn(rows) : typeof id === "string" ? id : undefined;
}

/**
 * Schema: creates the store's tables and functions, and brings them up to date.
 *
 * Intuition: all missing migrations are sent as one text, which is one transaction. A node that dies, or a pooler,
 * can't leave half of them. When two nodes try at once, the second is refused, and looks again.
 *
 * The view `store_format` says how many migrations have run, and how many of them a node must know. As a view, it is
 * also in a dump without data. Nodes of 0.3.0 read the second number from `store_parameter.migrations`.
 * @module
 */
import { Fault } from "../../fault.ts";
import { MIGRATION_MS } from "./limits.ts";
import type { Link } from "./link/link.ts";
import type { Server, ServerFacts } from "./link/server.ts";
import CONTACTS from "./sql/contacts.sql" with { type: "text" };
import CREATE from "./sql/create.sql" with { type: "text" };
import DUE from "./sql/due.sql" with { type: "text" };
import FIND from "./sql/find.sql" with { type: "text" };
import FIND_IDS from "./sql/find_ids.sql" with { type: "text" };
import FOLD from "./sql/fold.sql" with { type: "text" };
import FREE_IDS from "./sql/free_ids.sql" with { type: "text" };
import INBOX from "./sql/inbox.sql" with { type: "text" };
import KEYED from "./sql/keyed.sql" with { type: "text" };
import LOAD_SMALL from "./sql/load_small.sql" with { type: "text" };
import LOCKS from "./sql/locks.sql" with { type: "text" };
import MIGRATION_BEGIN from "./sql/migration_begin.sql" with { type: "text" };
import MIGRATION_STATE from "./sql/migration_state.sql" with { type: "text" };
import MOVES from "./sql/moves.sql" with { type: "text" };
import READ from "./sql/read.sql" with { type: "text" };
import RIGHTS from "./sql/rights.sql" with { type: "text" };
import SESSION_NOTES from "./sql/session_notes.sql" with { type: "text" };
import SESSIONS from "./sql/sessions.sql" with { type: "text" };
import SETTINGS from "./sql/settings.sql" with { type: "text" };
import SUBMIT from "./sql/submit.sql" with { type: "text" };
import SUBMIT_CHECKS from "./sql/submit_checks.sql" with { type: "text" };
import TABLES from "./sql/tables.sql" with { type: "text" };
import TAKEN_ROWS from "./sql/taken_rows.sql" with { type: "text" };
import VERSIONS from "./sql/versions.sql" with { type: "text" };
import WRITE from "./sql/write.sql" with { type: "text" };

export interface Migration {
  readonly parts: readonly string[];
  /** Whether nodes that don't know it must refuse the store. If so, they can't restart during a rolling upgrade. */
  readonly isRequired: boolean;
}

/**
 * The migrations in their order. One that was released never changes its effect, and one without parts only brings
 * sql/submit_checks.sql up to date. They don't name the schema: it is their search path, and sql/settings.sql makes it
 * that of every function whose name begins with `store_`.
 */
export const MIGRATIONS: readonly Migration[] = [
  { parts: [TABLES, SESSIONS, WRITE, FOLD, READ, FIND, DUE], isRequired: true },
  { parts: [INBOX, SUBMIT], isRequired: true },
  { parts: [LOCKS, RIGHTS, MOVES], isRequired: false },
  { parts: [FIND_IDS], isRequired: false },
  { parts: [CONTACTS], isRequired: false },
  { parts: [SESSION_NOTES, VERSIONS, FREE_IDS], isRequired: false },
  { parts: [], isRequired: false },
  { parts: [KEYED, LOAD_SMALL], isRequired: false },
  { parts: [TAKEN_ROWS], isRequired: false },
  { parts: [], isRequired: false },
  { parts: [], isRequired: false },
  { parts: [], isRequired: false },
];
/** What `store_format` would say in a store of 0.3.0, which lacks it. */
const FIRST_FORMAT = [2, 2];

/** The answer of sql/migration_state.sql. */
interface Rights {
  readonly hasSchema: boolean;
  readonly mayCreateSchema: boolean;
  readonly mayUse: boolean | null;
  readonly mayCreate: boolean | null;
  /** Of the store's tables; null if there are none. */
  readonly owner: string | null;
  readonly isOwner: boolean | null;
  readonly ownerMayCreate: boolean | null;
  readonly hasFormat: boolean;
}

/** What there is of a store. */
export interface SchemaState {
  /** How many migrations have run. */
  readonly done: number;
  /** False if there are no tables, or they come from a dump without data. */
  readonly hasRows: boolean;
  /** Of the tables; null if there are none. */
  readonly owner: string | null;
}

export interface SchemaRequest {
  readonly server: Server;
  readonly facts: ServerFacts;
  readonly shards: number;
  /** Default: {@link MIGRATIONS}. */
  readonly migrations?: readonly Migration[];
}

/**
 * Writes nothing. Throws a `mismatch` Fault if the store doesn't suit this node, or the role lacks a right to create or
 * migrate it.
 */
export async function checkSchema(link: Link, request: SchemaRequest): Promise<SchemaState> {
  const { server, facts: { role, database }, shards, migrations = MIGRATIONS } = request;
  const { schema } = server;
  const read = async (text: string, ...values: unknown[]) =>
    (await link.run({ op: "open", text, values, writes: false }))[0] ?? [];
  const [rights] = await read(MIGRATION_STATE, server.address.schema) as [Rights];
  if (!rights.hasSchema && !rights.mayCreateSchema) {
    throw mismatch(
      `the role ${role} may not create the schema ${schema} in the database ${database}; ` +
        `as an administrator, run: CREATE SCHEMA ${schema} AUTHORIZATION "${role}"`,
    );
  }
  if (rights.hasSchema && !(rights.mayUse && (rights.mayCreate || rights.owner !== null))) {
    throw mismatch(
      `the role ${role} lacks rights on the schema ${schema}; ` +
        `as an administrator, run: GRANT USAGE, CREATE ON SCHEMA ${schema} TO "${role}"`,
    );
  }
  const { owner } = rights;
  if (owner === null) return { done: 0, hasRows: false, owner };
  if (!rights.isOwner) {
    throw mismatch(
      `the store in the schema ${schema} belongs to the role ${owner}; connect as that role, ` +
        `or as an administrator, run: GRANT "${owner}" TO "${role}". If it comes from a dump ` +
        `without owners, restore that as the role ${role}`,
    );
  }
  const [done = 0, required = 0] = rights.hasFormat
    ? (await read(`select migrations, required from ${schema}.store_format`)).map(Number)
    : FIRST_FORMAT;
  if (required > migrations.length) {
    throw mismatch(
      `a newer version of Orrery has migrated the schema ${schema}; upgrade this node`,
    );
  }
  if (done < migrations.length && !rights.ownerMayCreate) {
    throw mismatch(
      `the role ${owner} lacks a right to migrate the schema ${schema}; ` +
        `as an administrator, run: GRANT CREATE ON SCHEMA ${schema} TO "${owner}"`,
    );
  }
  const [stored] = (await read(`select shards from ${schema}.store_parameter`)).map(Number);
  if (stored !== undefined && stored !== shards) {
    throw mismatch(`the store has ${stored} shards, and this node is configured for ${shards}`);
  }
  return { done, hasRows: stored !== undefined, owner };
}

/** Runs the migrations that are missing, and adds a new store's rows; rejects with a `Fault` (`store.open`). */
export async function migrate(link: Link, request: SchemaRequest): Promise<void> {
  const { migrations = MIGRATIONS } = request;
  let state = await checkSchema(link, request);
  while (state.done < migrations.length || !state.hasRows) {
    const before = state;
    const text = migrationText(before, request);
    const failure = await link.run({ op: "open", text, writes: true, answerMs: MIGRATION_MS })
      .then(() => undefined, (error: Fault) => error);
    state = await checkSchema(link, request);
    if (failure !== undefined && state.done === before.done) throw failure;
  }
}

function migrationText({ done, owner }: SchemaState, request: SchemaRequest): string {
  const { server, facts, shards, migrations = MIGRATIONS } = request;
  const required = migrations.findLastIndex(({ isRequired }) => isRequired) + 1;
  // Names of schemas have no quotes or backslashes (link/address.ts).
  return [
    // What a member of the owner's role or an administrator adds must be the owner's, too.
    ...owner === null || owner === facts.role
      ? []
      : [`set local role "${owner.replaceAll('"', '""')}";`],
    `set local search_path = ${server.schema}, pg_temp;`,
    `set local orrery.schema = '${server.address.schema}';`,
    `set local orrery.shards = ${shards};`,
    `set local orrery.migrations = ${done};`,
    MIGRATION_BEGIN,
    ...done >= migrations.length ? [] : [
      // It comes first, because a migration makes a trigger of one of its functions.
      SUBMIT_CHECKS,
      ...migrations.slice(done).flatMap(({ parts }) => parts),
      SETTINGS,
      `create or replace view store_format (migrations, required) as
        values (${migrations.length}, ${required});`,
      `update store_parameter set migrations = ${required};`,
    ],
    CREATE,
  ].join("\n");
}

function mismatch(message: string): Fault {
  return new Fault("store.open", "mismatch", { message });
}

/**
 * Languages: what programs in Python, Go and SQL call.
 * @module
 */
import { fileURLToPath } from "node:url";
import { GO, PYTHON, run } from "../sdk/conformance/languages.ts";
import { openPostgres } from "../databases/postgres_store.ts";
import { PostgresProcess } from "../support/postgres_process.ts";
import { NOTHING, type Shape, shapeOf } from "./shape.ts";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const SQL_FUNCTIONS = ["submit", "grant_submit", "revoke_submit"];

/** The exports of the Python library, with their arguments. */
export async function readPython(): Promise<Shape> {
  const env = { PYTHONPATH: `${PYTHON}/src`, PYTHONDONTWRITEBYTECODE: "1" };
  return JSON.parse(await run(["python3", `${HERE}python.py`], { env }));
}

/** The exports of the Go library, with their types. */
export async function readGo(): Promise<Shape> {
  return JSON.parse(await run(["go", "run", ".", GO], { cwd: `${HERE}go` }));
}

/** The functions that applications call in PostgreSQL, as a new store has them. */
export async function readSql(): Promise<Shape> {
  await using postgres = await PostgresProcess.start();
  await (await openPostgres(postgres.url)).close();
  const rows = await postgres.sql(
    `select proname, prorettype::regtype::text, proargnames, proargtypes::regtype[]::text[], pronargs - pronargdefaults
     from pg_proc where pronamespace = 'orrery'::regnamespace and proname = any($1)`,
    { values: [SQL_FUNCTIONS] },
  ) as [name: string, returns: string, names: string[], types: string[], required: number][];
  const functions = rows.map(([name, returns, names, types, required]) => {
    const given = names.map((argument, at) => [
      `(${argument})`,
      shapeOf([`${types[at]} at position ${at + 1}`, ...at < required ? [] : [NOTHING]]),
    ]);
    return [name, shapeOf(["function"], { ...Object.fromEntries(given), "=>": returns })];
  });
  return shapeOf(["functions"], Object.fromEntries(functions));
}

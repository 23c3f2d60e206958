/**
 * Postgres: a PostgreSQL for one test, from the programs that Debian installs.
 * @module
 */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";

const VERSIONS = "/usr/lib/postgresql";
/** PostgreSQL refuses to run as root. */
const NOBODY = 65_534;

/** Starts one with an empty database. */
export async function startPostgres(): Promise<AsyncDisposable & { readonly url: string }> {
  const version = Math.max(...[...Deno.readDirSync(VERSIONS)].map(({ name }) => Number(name)));
  const cwd = await Deno.makeTempDir({ dir: "/tmp", prefix: "orrery-postgres-" });
  const user = Deno.uid() === 0 ? { uid: NOBODY, gid: NOBODY } : {};
  if (Deno.uid() === 0) await Deno.chown(cwd, NOBODY, NOBODY);
  const run = async (program: string, ...args: string[]) => {
    const options = { args: ["-D", "data", ...args], cwd, ...user };
    const ended = await new Deno.Command(`${VERSIONS}/${version}/bin/${program}`, options).output();
    assert.ok(ended.success, `${program}: ${new TextDecoder().decode(ended.stderr)}`);
  };
  await run("initdb", "--no-sync", "--no-locale", "-E", "UTF8", "-A", "trust", "-U", "app");
  const port = freePort();
  await run("pg_ctl", "start", "-l", "log", "-o", `-F -h 127.0.0.1 -p ${port} -k ${cwd}`);
  return {
    url: `postgres://app@127.0.0.1:${port}/postgres`,
    async [Symbol.asyncDispose]() {
      await run("pg_ctl", "stop", "-m", "immediate");
      await Deno.remove(cwd, { recursive: true });
    },
  };
}

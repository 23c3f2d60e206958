/**
 * The random test of the guarantees (../guarantees_test.ts) on PostgreSQL, directly and behind PgBouncer.
 * @module
 */
import { guaranteesTest } from "../faults/guarantees/seeds.ts";
import { failServer, type TestStore } from "../faults/guarantees/stores.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";

/** Three nodes whose PostgreSQL is killed, or stops answering. */
async function postgres({ isPooled }: { readonly isPooled: boolean }): Promise<TestStore> {
  const servers = new AsyncDisposableStack();
  const server = servers.use(await PostgresProcess.start());
  return {
    url: isPooled ? servers.use(await PgBouncerProcess.start(server)).url : server.url,
    nodes: 3,
    fail: (outage) => failServer(server, outage),
    [Symbol.asyncDispose]: () => servers.disposeAsync(),
  };
}

if (HAS_POSTGRES) {
  guaranteesTest("postgres", () => postgres({ isPooled: false }));
  guaranteesTest("pgbouncer", () => postgres({ isPooled: true }));
}

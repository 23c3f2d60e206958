/**
 * LostTail: brings about the moment at which the store has all but the last bytes of a node's message.
 *
 * PostgreSQL runs a statement before its last five bytes (Sync) arrive, and commits only then. Until then the
 * transaction holds its locks.
 * @module
 */
import { eventually, pause } from "../support/eventually.ts";
import { PostgresProcess } from "../support/postgres_process.ts";
import { type Site, STORE } from "./site.ts";

/** Lets TCP send the bytes of a needless attempt again. */
const RESEND_MS = 1_000;

/** Resolves at that moment. The connection's packets are dropped until the network is mended. */
export async function loseTail(site: Site, machine: number): Promise<void> {
  const { network, store, machines } = site.parts;
  const untilLost = async (port?: number) => {
    const isLost = await network.loseTail({ from: machine, to: STORE, ...port && { port } });
    await eventually(async () => await isLost() || undefined, { what: "a message's lost tail" });
  };
  if (!(store instanceof PostgresProcess)) return await untilLost();
  const committing = async (condition: string) => {
    const rows = await store.sql(
      `select client_port from pg_stat_activity
        where client_addr = $1 and query like '%store_begin(%' and ${condition}`,
      { values: [machines[machine]?.address] },
    );
    return rows[0]?.[0] as number | undefined;
  };
  await eventually(async () => {
    await untilLost(await eventually(() => committing("true"), { what: "a node's commit" }));
    const port = await committing("backend_xid is not null and wait_event = 'ClientRead'");
    if (port !== undefined) return port;
    // It was a read, which takes no lock.
    await network.mend();
    await pause(RESEND_MS);
  }, { what: "an open transaction of a node" });
}

/** Ends a machine's sessions in PostgreSQL, so that a drill that has failed doesn't fail the next one too. */
export async function endSessions(
  { parts: { store, machines } }: Site,
  machine: number,
): Promise<void> {
  if (!(store instanceof PostgresProcess)) return;
  await store.sql("select pg_terminate_backend(pid) from pg_stat_activity where client_addr = $1", {
    values: [machines[machine]?.address],
  });
}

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

/** How long one connection is watched. */
const ATTEMPT_MS = 10_000;
/** Lets TCP send the bytes of a needless attempt again. */
const RESEND_MS = 1_000;

/** Resolves at that moment. The connection's packets are dropped until the network is mended. */
export async function loseTail(site: Site, machine: number): Promise<void> {
  const { network, store, machines } = site.parts;
  const link = { from: machine, to: STORE };
  if (!(store instanceof PostgresProcess)) {
    const isLost = await network.loseTail(link);
    await eventually(async () => await isLost() || undefined, { what: "a message's lost tail" });
    return;
  }
  const committing = async (condition: string) => {
    const rows = await store.sql(
      `select client_port from pg_stat_activity
        where client_addr = $1 and query like '%store_begin(%' and ${condition}`,
      { values: [machines[machine]?.address] },
    );
    return rows[0]?.[0] as number | undefined;
  };
  await eventually(async () => {
    const port = await eventually(() => committing("true"), { what: "a node's commit" });
    const isLost = await network.loseTail({ ...link, port });
    const untilMs = Date.now() + ATTEMPT_MS;
    await eventually(async () => await isLost() || Date.now() > untilMs || undefined, {
      what: "a message's lost tail",
    });
    const isOpen = "backend_xid is not null and wait_event = 'ClientRead'";
    if (await isLost() && await committing(isOpen)) return true;
    // It was a read, which takes no lock, or the node has another connection by now.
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

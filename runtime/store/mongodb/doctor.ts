/**
 * Doctor: checks the server as a starting node does, and its members, disk, distance and clock. Writes nothing.
 * @module
 */
import { type Findings, mebibytes, NO_STORE, ok, warning } from "../../finding.ts";
import type { ExamineRequest } from "../open_request.ts";
import { checkServerClock } from "../server_clock_driver.ts";
import { Connection } from "./connection.ts";
import { faultOf } from "./faults.ts";
import { checkServer, hasStore, type Hello } from "./setup.ts";

const DISK_SHARE_MAX = 0.9;

/** Throws what keeps it from connecting. */
export async function* examine({ store, shards, wallMs }: ExamineRequest): Findings {
  const connection = new Connection({ url: store.url, credentials: store, warn: () => {} });
  const { db } = connection;
  try {
    const server = await checkServer(connection);
    const exists = await hasStore(connection, { shards });
    yield* checkMembers(server);
    yield* checkDisk(await db.command({ dbStats: 1 }).catch(() => ({})));
    const serverMs = async () => (await db.command({ hello: 1 }) as Hello).localTime.getTime();
    yield* checkServerClock({ title: "MongoDB", serverMs, wallMs });
    const members = dataMembers(server);
    const set = `replica set ${server.setName} with ${members} member${members === 1 ? "" : "s"}`;
    yield exists ? ok("store", `MongoDB ${server.version}, ${set}`) : NO_STORE;
  } catch (thrown) {
    throw faultOf("store.open", thrown, db.databaseName);
  } finally {
    await connection.close();
  }
}

function dataMembers({ hosts = [], passives = [] }: Hello): number {
  return hosts.length + passives.length;
}

/** Warns of replica sets in which no majority is left to write to when one member fails. */
export function* checkMembers(server: Hello): Findings {
  const members = dataMembers(server);
  const majority = Math.floor((members + (server.arbiters?.length ?? 0)) / 2) + 1;
  if (members === 1 || members > majority) return;
  yield warning(
    "store",
    `all ${members} members of the replica set that hold data must confirm each write, so jobs ` +
      "stop when one of them is down: use three members with data, and no arbiter",
  );
}

/** Hosted servers may not tell these figures. */
export function* checkDisk(
  { fsUsedSize = 0, fsTotalSize = 0 }: { fsUsedSize?: number; fsTotalSize?: number },
): Findings {
  if (fsUsedSize <= DISK_SHARE_MAX * fsTotalSize) return;
  yield warning(
    "store",
    `MongoDB's disk has ${mebibytes(fsTotalSize - fsUsedSize)} of ${mebibytes(fsTotalSize)} ` +
      "left, and the server stops when it is full: enlarge the disk, or shorten retention",
  );
}

/**
 * Opens a store in MongoDB.
 * @module
 */
import type { OpenRequest } from "../open_request.ts";
import type { Store } from "../port.ts";
import { Connection } from "./connection.ts";
import { MongoStore } from "./driver.ts";
import { faultOf } from "./faults.ts";
import { checkServer, createStore, hasStore } from "./setup.ts";

/** On a busy server, creating collections and indexes takes longer than one call may. */
const CREATE_ATTEMPTS_MAX = 10;

/** Connects, and creates the store if there is none; rejects with a `Fault` (`store.open`). */
export async function open(
  { url, credentials, warn, shards, callMs }: OpenRequest,
): Promise<Store> {
  const connection = new Connection({ url, credentials, warn, callMs });
  try {
    await checkServer(connection);
    if (!await hasStore(connection, { shards })) await create(connection, shards);
    return new MongoStore(connection, { shards });
  } catch (error) {
    await connection.close();
    throw faultOf("store.open", error, connection.db.databaseName);
  }
}

async function create(connection: Connection, shards: number): Promise<void> {
  for (let attempt = 1;; attempt++) {
    try {
      return await createStore(connection, { shards });
    } catch (error) {
      const isLate = (error as Error).name === "MongoNetworkTimeoutError";
      if (!isLate || attempt === CREATE_ATTEMPTS_MAX) throw error;
    }
  }
}

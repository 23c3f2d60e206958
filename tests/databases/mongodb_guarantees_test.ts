/**
 * The random test of the guarantees (../guarantees_test.ts) on MongoDB.
 * @module
 */
import { guaranteesTest } from "../faults/guarantees/seeds.ts";
import { failServer, type TestStore } from "../faults/guarantees/stores.ts";
import { HAS_MONGODB, MongoProcess } from "../support/mongo_process.ts";

/** Three nodes whose MongoDB is killed, or stops answering. */
async function mongodb(): Promise<TestStore> {
  const server = await MongoProcess.start();
  return {
    url: server.url,
    nodes: 3,
    fail: (outage) => failServer(server, outage),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

if (HAS_MONGODB) guaranteesTest("mongodb", mongodb);

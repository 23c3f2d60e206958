/**
 * An application with a worker that has no options but its node's address, which is the argument.
 * @module
 */
import process from "node:process";
import { createWorker } from "../../sdk/typescript/worker.ts";

await createWorker({ url: process.argv[2]!, handlers: [{ name: "idle", run() {} }] }).start();
console.log("started");

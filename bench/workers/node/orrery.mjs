// Orrery's worker; drains.ts describes the arguments.
import process from "node:process";
import { createWorker } from "orrery-sdk/worker";
import { countingHandler, endOfInput } from "./drain.mjs";

const [url, ...numbers] = process.argv.slice(3);
const [concurrency, warmUp, total] = numbers.map(Number);
const handlers = [{ name: "bench-remote", run: countingHandler(warmUp, total) }];
const worker = createWorker({ url, concurrency, handlers });
await worker.start();
await endOfInput();
await worker.stop();

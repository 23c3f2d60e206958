// BullMQ with its defaults; drains.ts describes the arguments.
import process from "node:process";
import { createInterface } from "node:readline";
import { Queue, Worker } from "bullmq";
import { countingHandler, endOfInput, say } from "./drain.mjs";

const [mode, address, ...numbers] = process.argv.slice(2);
const [host, port] = address.split(":");
const connection = { host, port: Number(port), maxRetriesPerRequest: null };

async function fill(total) {
  const queue = new Queue("bench", { connection });
  const job = { name: "noop", data: { filler: "x".repeat(87) } };
  for (let left = total; left > 0; left -= 1_000) {
    await queue.addBulk(Array(Math.min(left, 1_000)).fill(job));
  }
  say("filled");
  for await (const _ of createInterface({ input: process.stdin })) {
    say(await queue.getCompletedCount());
  }
  await queue.close();
}

async function work(concurrency, warmUp, total) {
  const worker = new Worker("bench", countingHandler(warmUp, total), { connection, concurrency });
  await endOfInput();
  await worker.close();
}

await (mode === "fill" ? fill : work)(...numbers.map(Number));

/**
 * VanishingWorker: a program with a worker and an idle client for each URL among its arguments. It prints a line when
 * they are connected, and ends without a word to the nodes when its standard input closes.
 * @module
 */
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";

const handlers = [defineJob({ name: "vanishing", run() {} })];
for (const url of Deno.args) {
  await createWorker({ url, handlers, queues: ["vanishing"] }).start();
  // The pool keeps these connections, and the worker can't use all of them.
  await Promise.all([1, 2, 3].map(async () => await (await fetch(`${url}/healthz`)).text()));
}
console.log("connected");
await new Response(Deno.stdin.readable).text();
Deno.exit();

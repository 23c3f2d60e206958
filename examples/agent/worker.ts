/**
 * The process that runs the example's jobs, for the node at `ORRERY_URL`.
 * @module
 */
import process from "node:process";
import { chat } from "./chat.ts";
import { createWorker } from "./orrery.ts";
import { embedGroup, indexPassages } from "./search.ts";

const worker = createWorker({
  url: process.env["ORRERY_URL"] ?? "http://127.0.0.1:8080",
  idleTimeout: "10m",
  handlers: [chat, indexPassages, embedGroup],
});
await worker.start();
process.once("SIGTERM", () => worker.stop());

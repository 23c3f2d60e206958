/** The worker of parallel_steps_test.ts. Like many applications, it exits at an unhandled rejection. */
import process from "node:process";
import { createWorker } from "../../sdk/typescript/worker.ts";
import handler from "../handlers/side_by_side.ts";

process.on("unhandledRejection", () => process.exit(1));
await createWorker({ url: process.argv[2]!, handlers: [{ ...handler, name: "remote" }] }).start();

/**
 * An application whose jobs leave rejected promises unhandled. Its argument is a node's address. With a second one, it
 * leaves such a promise itself before any job has run.
 * @module
 */
import { readFile } from "node:fs/promises";
import process from "node:process";
import { setImmediate } from "node:timers/promises";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, defineJob } from "../../sdk/typescript/worker.ts";

const [url = "", isOwn] = process.argv.slice(2);
const FORMS: Record<string, () => unknown> = {
  rejected: () => Promise.reject(new Error("rejected")),
  thrown: () =>
    setImmediate().then(() => {
      throw new Error("thrown");
    }),
  late: () => setTimeout(() => Promise.reject(new Error("late")), 50),
  read: () => readFile(`${import.meta.filename}.missing`),
};
let logged = Promise.withResolvers<void>();
const logger = { warn() {}, error: (line: string) => (console.error(line), logged.resolve()) };
const forget = defineJob({ name: "forget", run: (_ctx, form: string) => void FORMS[form]!() });
const worker = createWorker({ url, handlers: [forget], logger });
await worker.start();
if (isOwn) void Promise.reject(new Error("the application's own"));
await setImmediate();
for (const form of Object.keys(FORMS)) {
  logged = Promise.withResolvers();
  await (await createClient({ url }).submit(forget, form)).result();
  await logged.promise;
}
await worker.stop();

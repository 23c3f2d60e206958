/**
 * The application process of the guarantees test that runs the handler `remote` with `orrery/worker`.
 * @module
 */
import { createWorker } from "../../../sdk/typescript/worker.ts";
import { runWorkflow } from "../../../sim/workflows/interpreter.ts";
import { handlerNamed } from "./interpreter.ts";

const [url = "", lease = ""] = Deno.args;
const handlers = [handlerNamed("remote", runWorkflow)];
const worker = createWorker({ url, lease, concurrency: 100, handlers });
Deno.addSignalListener("SIGTERM", async () => {
  await worker.stop({ timeout: "1s" });
  Deno.exit();
});
await worker.start();

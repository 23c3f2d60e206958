/**
 * `deno task examples [flags]`: a development node with the handlers of `examples/handlers`, and some work for them.
 *
 * It runs until Ctrl-C, and keeps its jobs in `examples/.orrery`. The flags are those of a node.
 * @module
 */
import { fileURLToPath } from "node:url";
import { runDevNode } from "../node/dev/main.ts";
import { createClient } from "../sdk/typescript/client.ts";

const USUAL = { hostname: "127.0.0.1", port: 8080 };

/** The node takes over the console for its log. */
const print = console.log.bind(console);

function isUsualPortFree(): boolean {
  try {
    Deno.listen(USUAL).close();
    return true;
  } catch {
    return false;
  }
}

function isSet(flag: string): boolean {
  return Deno.env.has(`ORRERY_${flag.toUpperCase()}`) ||
    Deno.args.some((arg) => arg.split("=")[0] === `--${flag}`);
}

const node = await runDevNode([
  fileURLToPath(new URL(".", import.meta.url)),
  ...Deno.args,
  ...isSet("http") || isUsualPortFree() ? [] : ["--http", `${USUAL.hostname}:0`],
]);
await node.ready;
const client = createClient({ url: node.url });

await client.submit("hello", { to: "world" });
await client.submit("import-rows", { rows: 5_000 });
await client.submit("fail", { message: "on purpose, to show a retry", times: 1 }, {
  retry: { base: "500ms" },
});
await client.submit("hello", { to: "tomorrow" }, { delay: "1d" });
await client.schedules.put("greeting", {
  every: "15s",
  job: { name: "hello", payload: { to: "schedule" } },
});
const large = await client.submit("fulfil-order", { customer: "c-2", cents: 250_000 });
const small = await client.submit("fulfil-order", { customer: "c-1", cents: 4_200 });
await small.result();

print(`
The dashboard is at ${node.url}

A schedule runs every 15 seconds, and a workflow waits for your approval:

  curl -X POST ${node.url}/job/${large.id}/signal/approval

The handlers are in examples/handlers, and are reloaded when you save them. Ctrl-C stops the node.
`);

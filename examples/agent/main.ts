/**
 * `deno task agent [DIR]`: starts a development node, the worker, the web server and, unless `AGENT_BASE_URL` names a
 * provider, the mock. It keeps its data in `.orrery` of DIR, or of this folder. See docs/agents.md.
 * @module
 */
import { readFileSync } from "node:fs";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { runDevNode } from "../../node/dev/main.ts";
import { createClient } from "./orrery.ts";
import { startMockProvider } from "./mock_provider.ts";
import { models } from "./provider.ts";
import { indexPassages } from "./search.ts";
import { createApp } from "./web.ts";

/** The node takes over the console for its log. */
const print = console.log.bind(console);
const pathOf = (relative: string) => fileURLToPath(new URL(relative, import.meta.url));

/** Starts the worker again after `kill -9`, as a process manager would. */
async function superviseWorker(nodeUrl: string): Promise<never> {
  for (;;) {
    const worker = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--quiet",
        "--allow-all",
        "--config",
        pathOf("../../deno.json"),
        pathOf("worker.ts"),
      ],
      env: { ORRERY_URL: nodeUrl },
    }).spawn();
    const kill = () => worker.kill("SIGKILL");
    addEventListener("unload", kill);
    print(`The worker has started. To crash it, run: kill -9 ${worker.pid}`);
    const { signal, code } = await worker.status;
    removeEventListener("unload", kill);
    if (signal !== "SIGKILL") Deno.exit(code);
  }
}

function manualPassages(): string[] {
  return ["retries", "steps", "waits", "queues", "schedules"]
    .flatMap((page) => readFileSync(pathOf(`../../docs/${page}.md`), "utf8").split("\n\n"))
    .filter((paragraph) => /^[A-Z].*\.$/s.test(paragraph))
    .map((paragraph) => paragraph.replaceAll("\n", " ").replaceAll(/\]\(.*?\)|[[`*]/g, ""));
}

if (!process.env["AGENT_BASE_URL"]) Object.assign(process.env, startMockProvider().env);
print(`The model is "${models().chat.modelId}".`);

const node = await runDevNode([
  Deno.args[0] ?? pathOf("."),
  "--http",
  "127.0.0.1:0",
]);
await node.ready;
void superviseWorker(node.url);

const indexing = await createClient({ url: node.url }).submit(indexPassages, manualPassages());
for await (const { fanOuts = [] } of indexing.events()) {
  for (const { completed, total } of fanOuts) {
    print(`${completed} of ${total} groups are embedded.`);
  }
}

const { addr } = Deno.serve(
  { hostname: "127.0.0.1", port: 0, onListen() {} },
  createApp(node.url).fetch,
);
print(`
The agent is at http://127.0.0.1:${addr.port}
Its jobs are on the dashboard at ${node.url}. Ctrl-C stops everything.
`);

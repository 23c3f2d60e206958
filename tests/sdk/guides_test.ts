/** The first examples of the guides for Python and the worker protocol, against a real node. */
import assert from "node:assert/strict";
import { ManualExamples } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { Workspace } from "../support/workspace.ts";
import { LANGUAGES, PYTHON, run } from "./conformance/languages.ts";

function needs(language: string): { ignore: boolean } {
  return { ignore: !LANGUAGES.some(({ name }) => name === language) };
}

Deno.test("the examples of the Python guides work", needs("python"), async () => {
  await using workspace = await Workspace.create();
  const { url } = await workspace.start();
  const basics = new ManualExamples("python.md");
  const tasks = new ManualExamples("python-tasks.md");
  const workflows = new ManualExamples("python-workflows.md");
  await Deno.mkdir(workspace.path("shop"));
  await Deno.writeTextFile(workspace.path("billing.py"), basics.block("def send_invoice"));
  await Deno.writeTextFile(workspace.path("shop/tasks.py"), tasks.block("def send_receipt"));
  await Deno.writeTextFile(workspace.path("orders.py"), workflows.block("def fulfil"));

  const options = { cwd: workspace.dir, env: { ORRERY_URL: url, PYTHONPATH: `${PYTHON}/src` } };
  const args = ["-m", "orrery", "billing", "shop.tasks", "orders"];
  await using _worker = new Deno.Command("python3", { ...options, args }).spawn();
  const python = (code: string) => run(["python3", "-c", code], options);
  assert.equal(await python(basics.block("from billing")), "billed c-17\n");
  assert.equal(await python(tasks.block("from shop")), "sent the receipt for order 17\n");
  assert.equal(await python(workflows.block("from orders")), "approved by ann\n");
  await assert.rejects(
    python(new ManualExamples("python-values.md").block("def remind")),
    /user_id must be int, not str/,
  );
});

Deno.test("the minimal worker of docs/worker-protocol.md works", needs("node"), async () => {
  await using workspace = await Workspace.create();
  const { node: { url }, client } = await workspace.serve();
  const page = new ManualExamples("worker-protocol.md", url);
  const file = workspace.path("worker.mjs");
  await Deno.writeTextFile(file, page.block("function greet"));
  await using _worker = new Deno.Command("node", { args: [file] }).spawn();

  const [answer] = await runScript(page.block("curl http"), { url, fetch });
  assert.equal((await client.finish(JSON.parse(answer!).id)).result, "Hello, Ada");
  const withoutPayload = await client.submit({ name: "greet", retry: { attempts: 1 } });
  assert.equal((await client.finish(withoutPayload.id)).error?.name, "TypeError");
});

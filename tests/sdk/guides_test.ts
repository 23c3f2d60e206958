/** The first examples of the guides for Python and the worker protocol, against a real node. */
import assert from "node:assert/strict";
import { eventually } from "../support/eventually.ts";
import { ManualExamples } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { ROOT } from "../support/node_process.ts";
import { warningsOn } from "../support/warnings.ts";
import { Workspace } from "../support/workspace.ts";
import { LANGUAGES, PYTHON, run } from "./conformance/languages.ts";

function needs(language: string): { ignore: boolean } {
  return { ignore: !LANGUAGES.some(({ name }) => name === language) };
}

/** A provider that refuses its first request, and a handler that lists all. */
const MAIL_PROVIDER = `
import asyncio, orrery
from types import SimpleNamespace
URL, posted = "", []
async def post(url, content):
    posted.append(content)
    status = 429 if len(posted) == 1 else 200
    await asyncio.sleep(0)
    return SimpleNamespace(status_code=status, headers={"retry-after": "0.5"}, raise_for_status=list)
http = SimpleNamespace(post=post)
@orrery.handler
def requests(ctx, _): return sorted(posted)
`;

Deno.test("the Python guides work", needs("python"), async () => {
  await using workspace = await Workspace.create();
  const node = await workspace.start();
  const basics = new ManualExamples("python/client-and-worker.md");
  const index = new ManualExamples("python/README.md");
  const submitting = new ManualExamples("python/submitting.md");
  const tasks = new ManualExamples("python/tasks.md");
  const workflows = new ManualExamples("python/workflows.md");
  await Deno.mkdir(workspace.path("shop"));
  await Deno.writeTextFile(workspace.path("billing.py"), basics.block("def send_invoice"));
  await Deno.writeTextFile(workspace.path("shop/tasks.py"), tasks.block("def send_receipt"));
  await Deno.writeTextFile(workspace.path("sums.py"), index.block("def add"));
  await Deno.writeTextFile(workspace.path("orders.py"), workflows.block("def fulfil"));
  const recipe = new ManualExamples("python/retries.md").block("def newsletter");
  await Deno.writeTextFile(workspace.path("mails.py"), MAIL_PROVIDER + recipe);

  const options = {
    cwd: workspace.dir,
    env: { ORRERY_URL: node.url, PYTHONPATH: `${PYTHON}/src` },
  };
  const modules = ["sums", "billing", "shop.tasks", "orders", "mails"];
  const args = ["-m", "orrery", ...modules];
  await using worker = new Deno.Command("python3", { ...options, args, stderr: "piped" }).spawn();
  const workerLog = new Response(worker.stderr).text();
  const python = (code: string) => run(["python3", "-c", code], options);
  assert.equal(await python(basics.block("from billing")), "billed c-17\n");
  assert.equal(await python(tasks.block("from shop")), "sent the receipt for order 17\n");
  assert.equal(await python(workflows.block("from orders")), "approved by ann\n");
  assert.equal(await python(index.block("from sums")), "5\n");
  const submissions = [
    "run_at=",
    "def send_report",
    '"PUT"',
    "debounce=",
    "priority=",
    "cancel()",
  ]
    .map((part) => submitting.block(part)).join("");
  assert.equal(await python(`from shop.tasks import *\n${submissions}`), "scheduled\n");
  const posted = await python(`from mails import *
orrery.Client().submit(newsletter, ["ann", "bob"]).result()
print(*orrery.Client().submit(requests, None).result())`);
  assert.equal(posted, "ann ann bob\n");
  await assert.rejects(
    python(new ManualExamples("python/values.md").block("def remind")),
    /user_id must be int, not str/,
  );
  worker.kill();
  assert.doesNotMatch(await workerLog, /WARNING|ERROR|Warning/);
  assert.deepEqual(await warningsOn(node), []);
});

Deno.test(
  "examples/python gives no warning",
  needs("python"),
  async () => {
    await using workspace = await Workspace.create();
    const { node, client } = await workspace.serve();
    const cwd = `${ROOT}examples/python`;
    const env = { ORRERY_URL: node.url, PYTHONPATH: `${PYTHON}/src` };
    const args = ["worker.py"];
    await using worker = new Deno.Command("python3", {
      cwd,
      env,
      args,
      stdout: "null",
      stderr: "piped",
    }).spawn();
    const workerLog = new Response(worker.stderr).text();
    await eventually(
      async () =>
        JSON.stringify((await client.get("/workers")).body).includes("billing") || undefined,
      { what: "the worker" },
    );
    assert.match(await run(["python3", "submit.py"], { cwd, env }), /^charge: ch_\w+\n$/);
    await client.complete(await client.list());
    worker.kill();
    // Its first attempt fails on purpose.
    assert.match(
      await workerLog,
      /^Job .* failed in attempt 1, .*\nTraceback.*\n( .*\n)+Connection.*\n$/,
    );
    assert.deepEqual(await warningsOn(node, /^\S+ sent the receipt/), []);
  },
);

/** Runs the recipe for a 429 on the test node, against a provider that accepts four mails a minute. */
const RATE_LIMITED = `
import asyncio, collections, orrery
from types import SimpleNamespace
from orrery.testing import TestNode
URL, sent, periods = "", [], collections.Counter()
async def post(url, content):
    period = node.now.timestamp() // 60
    is_refused = content == "blocked" or periods[period] == 4
    if not is_refused:
        periods[period] += 1
        sent.append(content)
    await asyncio.sleep(0)
    status = 429 if is_refused else 200
    return SimpleNamespace(status_code=status, headers={"retry-after": "0"}, raise_for_status=list)
http = SimpleNamespace(post=post)
RECIPE
users = [str(at) for at in range(250)]
for payloads in ([[one] for one in users], [users[:150]]):
    with TestNode(raise_failures=False) as node:
        sent.clear()
        periods.clear()
        jobs = [node.client.submit(newsletter, payload) for payload in payloads]
        blocked = node.client.submit(newsletter, ["blocked"])
        node.advance("3h")
        ends = {(job.get().state, *job.logs()) for job in jobs}
        print(len(sent), len(set(sent)), ends, blocked.get().error["name"])
`;

Deno.test(
  "Python's recipe for a 429 ends only the job that is always refused",
  needs("python"),
  async () => {
    const code = RATE_LIMITED.replace(
      "RECIPE",
      new ManualExamples("python/retries.md").block("def newsletter"),
    );
    const printed = await run(["python3", "-c", code], { env: { PYTHONPATH: `${PYTHON}/src` } });
    assert.deepEqual(printed.split("\n").slice(0, 2), [
      "250 250 {('completed',)} TooManyPostponements",
      "150 150 {('completed',)} TooManyPostponements",
    ]);
  },
);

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

/** Runs the handlers on the test node. The upload of the second page fails once. */
const RESUMED = `
from orrery.testing import TestNode
uploads = []
def upload(page):
    uploads.append(page)
    if uploads == [0, 1]:
        raise ConnectionError
with TestNode() as node:
    node.client.submit(export, 3).result()
    node.client.submit(close_order, "c-17").result()
    node.advance("59m")
    early = node.submitted(send_invoice)[0].state
    node.advance("2m")
    print(uploads, early, [job.state for job in node.submitted(send_invoice)])
`;

Deno.test(
  "Python's export resumes at its checkpoint, and its follow-up job runs an hour later",
  needs("python"),
  async () => {
    const page = new ManualExamples("python/client-and-worker.md");
    const handlers = ["def send_invoice", "def export", "def close_order"]
      .map((part) => page.block(part)).join("");
    const env = { PYTHONPATH: `${PYTHON}/src` };
    const printed = await run(["python3", "-c", handlers + RESUMED], { env });
    assert.equal(printed.split("\n")[0], "[0, 1, 1, 2] scheduled ['completed']");
  },
);

/** Behind Nginx, the page of docs/streams.md outlasts restarts of its application, which stops while the page watches. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { isInstalled } from "../../tools/programs.ts";
import { findBrowser, openPage, startBrowser } from "../support/browser.ts";
import { EmittingWorker } from "../support/emitting_worker.ts";
import { eventually } from "../support/eventually.ts";
import { Nginx } from "../support/nginx.ts";
import { ROOT } from "../support/node_process.ts";
import { Workspace } from "../support/workspace.ts";

const PROGRAM = await findBrowser();
const ignore = PROGRAM === undefined || !isInstalled("nginx");

async function startApplication(port: number, nodeUrl: string) {
  const child = new Deno.Command(Deno.execPath(), {
    args: ["run", "-q", "-A", "tests/browser/streams_guide_app.ts", `${port}`, nodeUrl],
    cwd: ROOT,
  }).spawn();
  let status: Deno.CommandStatus | undefined;
  void child.status.then((ended) => status = ended);
  const end = (signal: Deno.Signal) => {
    if (status === undefined) child.kill(signal);
    return eventually(() => status, { what: `the application's exit after ${signal}` });
  };
  await eventually(
    () => fetch(`http://127.0.0.1:${port}`).then((answer) => answer.text(), () => undefined),
    { what: "the application" },
  );
  return { end, [Symbol.asyncDispose]: async () => void await end("SIGKILL") };
}

Deno.test("the guide's page ends with the whole answer", { ignore }, async () => {
  await using stack = new AsyncDisposableStack();
  const workspace = stack.use(await Workspace.create());
  const { node, client } = await workspace.serve();
  const worker = new EmittingWorker(client, "answer");
  const taken = worker.take();
  const { id } = await eventually(
    () => client.submit({ name: "answer" }).catch(() => undefined),
    { what: "a job for the worker" },
  );
  await taken;

  const [port, pagePort] = [freePort(), freePort()];
  const start = async () => stack.use(await startApplication(port, node.url));
  let application = await start();
  const proxy = `location / { proxy_pass http://127.0.0.1:${port}; }`;
  stack.use(await Nginx.start(pagePort, `server { listen 127.0.0.1:${pagePort}; ${proxy} }`));
  const browser = stack.use(await startBrowser(PROGRAM!));
  const { page } = await openPage(browser, { theme: "light", width: 1360 });
  let refusals = 0;
  page.on("response", (response) => void (response.status() === 502 && refusals++));
  const shows = (selector: string, text: string) =>
    eventually(async () => await page.locator(selector).textContent() === text || undefined, {
      what: `${text} on the page`,
    });

  await page.goto(`http://127.0.0.1:${pagePort}/#${id}`);
  let text = "One";
  await worker.emit("reply", [text]);
  await shows("#text", text);
  for (const signal of ["SIGKILL", "SIGTERM"] as const) {
    refusals = 0;
    assert.equal((await application.end(signal)).success, signal === "SIGTERM");
    await worker.emit("reply", [` ${signal}`]);
    await eventually(() => refusals > 0 || undefined, { what: "a 502 for the page" });
    application = await start();
    await shows("#text", text += ` ${signal}`);
  }
  await worker.step("reply", ["."]);
  await worker.report({ kind: "completed", result: "null" });
  await shows("#end", "completed");
  await shows("#text", "One SIGKILL SIGTERM.");
});

/** Bull Board from npm, with `orrery/bullmq` in BullMQ's place and no Redis. */
import assert from "node:assert/strict";
import { FlowProducer, Queue, Worker } from "../../sdk/typescript/bullmq.ts";
import { bundle } from "../../tools/sdk/bundle.ts";
import { NewMachine } from "../sdk/new_machine.ts";
import { openPage, picture } from "../support/browser.ts";
import { browserTest, USUAL_LOOK } from "../support/dashboard_look.ts";
import { eventually } from "../support/eventually.ts";
import { Workspace } from "../support/workspace.ts";

const PACKAGES = { "@bull-board/api": "9.16.0", "@bull-board/express": "9.16.0" };
const APPLICATION = `const { createBullBoard } = require("@bull-board/api");
const { BullMQAdapter } = require("@bull-board/api/bullMQAdapter");
const { ExpressAdapter } = require("@bull-board/express");
const { Queue } = require("bullmq");

const serverAdapter = new ExpressAdapter();
const queues = [new BullMQAdapter(new Queue("mail", { connection: { url: process.argv[2] } }))];
createBullBoard({ queues, serverAdapter, options: { uiConfig: { showMetrics: true } } });
const server = serverAdapter.getRouter().listen(0, "127.0.0.1", () => console.log(server.address().port));
`;

const until = (holds: () => Promise<unknown>) =>
  eventually(async () => await holds() || undefined, { what: String(holds) });

async function install(machine: NewMachine): Promise<string> {
  const dir = await machine.emptyFolder();
  await Deno.writeTextFile(`${dir}/package.json`, JSON.stringify({ dependencies: PACKAGES }));
  await Deno.writeTextFile(`${dir}/board.cjs`, APPLICATION);
  await machine.run(dir, "npm", "install", "--ignore-scripts", "--legacy-peer-deps");
  const outfile = `${dir}/node_modules/bullmq/index.js`;
  await bundle({ entryPoints: ["sdk/typescript/bullmq.ts"], outfile, format: "cjs" });
  return dir;
}

browserTest("Bull Board shows and repairs a flow", async (_, browser) => {
  await using machine = await NewMachine.create();
  await using workspace = await Workspace.create();
  const [cwd, { url }] = await Promise.all([install(machine), workspace.start()]);
  const args = ["--no-warnings", "board.cjs", url];
  await using board = new Deno.Command("node", { args, cwd, env: machine.env, stdout: "piped" })
    .spawn();
  const port = new TextDecoder().decode((await board.stdout.getReader().read()).value).trim();

  const options = { connection: { url } };
  const queue = new Queue("mail", options);
  const job = (name: string, data = {}) => ({
    name,
    data,
    queueName: "mail",
    opts: { jobId: name },
  });
  await new FlowProducer(options).add({
    ...job("digest"),
    children: [job("render", { to: "ann" }), job("lookup")],
  });
  await queue.add("reminder", { to: "cy" }, { delay: 3_600_000 });
  const worker = new Worker("mail", async (job) => {
    await job.log(`working on ${job.name}`);
    return job.name === "digest"
      ? await job.getChildrenValues()
      : job.data.to ?? Promise.reject(new Error("no address"));
  }, options);
  await using _worker = { [Symbol.asyncDispose]: () => worker.close() };
  await until(() => queue.getFailedCount());

  const { page, complaints } = await openPage(browser, USUAL_LOOK);
  // It would load fonts from the internet.
  await page.route(
    ({ hostname }) => hostname !== "127.0.0.1",
    (route) => route.fulfill({ body: "" }),
  );
  const sees = (text: string) => page.getByText(text).first().waitFor();
  const press = (name: string) => page.getByRole("button", { name, exact: true }).last().click();
  const open = async (path: string, text: string) => {
    await page.goto(`http://127.0.0.1:${port}/queue/mail${path}`);
    await sees(text);
  };

  await open("?status=waiting-children", "digest");
  await picture(page, "bull-board-list");
  await open("/lookup", "no address");
  // The graph of its flow has its sibling.
  await sees("render");
  await picture(page, "bull-board-job");
  await page.getByRole("tab", { name: "Logs" }).click();
  await sees("working on lookup");

  // These buttons have no names.
  const actions = page.getByRole("main").getByRole("list").first().getByRole("button");
  const [retry, edit] = [actions.nth(0), actions.nth(2)];
  await edit.click();
  await page.getByRole("dialog").getByRole("textbox").fill('{"to": "bob"}');
  await page.waitForFunction(`document.querySelector("[role=dialog] input").value.includes("bob")`);
  await press("Update");
  await until(async () => (await queue.getJob("lookup"))!.data.to);
  await retry.click();
  await press("Confirm");
  assert.deepEqual(await (await queue.getJob("digest"))!.waitUntilFinished(), {
    "bull:mail:render": "ann",
    "bull:mail:lookup": "bob",
  });

  await open("?status=delayed", "reminder");
  await press("Promote all");
  await press("Confirm");
  await until(async () => await queue.getCompletedCount() === 4);
  await open("?status=completed", "digest");
  await picture(page, "bull-board-completed");

  await page.getByRole("banner").getByRole("list").getByRole("button").first().click();
  await page.getByRole("dialog").getByText("Orrery").waitFor();
  await picture(page, "bull-board-redis");
  // Bull Board preloads scripts of its own, which Chromium remarks on if a page stays open for some seconds.
  assert.deepEqual(complaints.filter((text) => !text.includes("using link preload")), []);
});

/** Behind Nginx and on a cluster, the example agent's page ends with exactly the stored answer, whatever breaks. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { database } from "../../examples/agent/database.ts";
import { startMockProvider } from "../../examples/agent/mock_provider.ts";
import { createApp } from "../../examples/agent/web.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { isInstalled } from "../../tools/programs.ts";
import { findBrowser, openPage, startBrowser } from "../support/browser.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import { Nginx } from "../support/nginx.ts";
import { run } from "./agent_process.ts";

const PROGRAM = await findBrowser();
const ignore = PROGRAM === undefined || !isInstalled("nginx") || !isInstalled("redis-server");
/** Many of its words are equal, so that a chunk that is lost or comes twice can't be found by its text. */
const PASSAGE = `<b>"ü"</b> 🙂 ${"la ".repeat(60)}end`;

/** A model that writes its answer only as far as the test lets it. Each try has another number in its text. */
function heldModel() {
  let wordsLeft = 0;
  let mustFail = false;
  let current = { sent: "", isHeld: false };
  let moved = Promise.withResolvers<void>();
  const move = () => {
    moved.resolve();
    moved = Promise.withResolvers();
  };
  const provider = startMockProvider({
    async beforeWord(sent) {
      if (!sent.startsWith("Reply ")) return;
      // The try's number is the second word.
      if (/^Reply \d+$/.test(sent)) current = { sent, isHeld: false };
      const isCurrent = () => sent.startsWith(current.sent.split(" ", 2).join(" "));
      while (isCurrent() && wordsLeft === 0) {
        current = { sent, isHeld: true };
        await moved.promise;
      }
      if (!isCurrent()) return;
      current.isHeld = false;
      if (!mustFail) return void wordsLeft--;
      mustFail = false;
      throw new Error("the test cuts this reply");
    },
  });
  return {
    ...provider,
    /** The text of the latest try, if that waits for the test. */
    held: () => current.isHeld && wordsLeft === 0 ? current.sent : undefined,
    write(words: number) {
      wordsLeft = words;
      move();
    },
    /** Cuts the reply, and lets the next try write these words. */
    fail(words: number) {
      mustFail = true;
      this.write(words);
    },
  };
}

Deno.test("the example's page ends with the stored answer", { ignore }, async (test) => {
  await using stack = new AsyncDisposableStack();
  const rig = stack.use(await ClusterRig.start(["a", "b"]));
  await rig.untilBalanced();
  // This node has the job, and until it dies all connections of the page and the worker.
  const [doomed, survivor] = [rig.nodes[0]!, rig.nodes[1]!];
  const [id] = await rig.idsOf(doomed, { prefix: "chat", count: 1 });

  const model = heldModel();
  stack.use(model.server);
  Deno.env.set("AGENT_DATABASE", rig.workspace.path("agent.db"));
  stack.adopt(database(), (opened) => opened.close());

  const [pagePort, nodesPort] = [freePort(), freePort()];
  const nodesUrl = `http://127.0.0.1:${nodesPort}`;
  const web = stack.use(
    Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, createApp(nodesUrl).fetch),
  );
  // The page's server has nothing that is special to streams: it buffers and compresses by default.
  stack.use(
    await Nginx.start(
      pagePort,
      `upstream nodes {
        server ${new URL(doomed.process.url).host} max_fails=0;
        server ${new URL(survivor.process.url).host} backup max_fails=0;
      }
      proxy_http_version 1.1;
      server {
        listen 127.0.0.1:${nodesPort};
        location / { proxy_set_header Host $http_host; proxy_pass http://nodes; }
      }
      server {
        listen 127.0.0.1:${pagePort};
        location / { proxy_pass http://127.0.0.1:${web.addr.port}; }
      }`,
    ),
  );

  const startWorker = () => run("worker.ts", { ...model.env, ORRERY_URL: nodesUrl });
  let worker = startWorker();
  stack.defer(async () => {
    await worker.end("SIGKILL");
    model.write(Infinity);
  });
  const client = createClient({ url: survivor.process.url, outage: 60_000 });
  await (await client.submit("index-passages", [PASSAGE])).result();

  const browser = stack.use(await startBrowser(PROGRAM!));
  const { page } = await openPage(browser, { theme: "light", width: 1360 });
  let connections = 0;
  page.on("request", (request) => void (request.url().endsWith("/stream") && connections++));

  /** Waits until the page shows all that the latest try has written, and returns that try's number. */
  const caughtUp = async (afterTry = 0) => {
    let shown: string | null;
    return await eventually(async () => {
      shown = await page.locator("#answer").textContent();
      const number = Number(shown?.split(" ")[1]);
      return shown === model.held() && number > afterTry ? number : undefined;
    }, { what: () => `${model.held()} instead of ${shown}` });
  };
  let latest = 0;
  /** Each step goes on from the one before it. */
  const step = async (name: string, body: () => Promise<void>) =>
    assert.ok(await test.step(name, body));

  await step("the text comes while it is written, and again after a reload", async () => {
    await fetch(`http://127.0.0.1:${pagePort}/chats/${id}`, {
      method: "PUT",
      body: '{"question": "Why?"}',
    });
    await page.goto(`http://127.0.0.1:${pagePort}/?chat=${id}`);
    model.write(12);
    await caughtUp();
    await page.reload();
    await caughtUp();
    model.write(5);
    latest = await caughtUp();
  });

  await step("the text of a failed try is taken back", async () => {
    model.fail(12);
    latest = await caughtUp(latest);
  });

  await step("so is that of a worker that is killed", async () => {
    await worker.end("SIGKILL");
    worker = startWorker();
    await caughtUp(latest);
    model.write(15);
    await caughtUp();
  });

  await step("the text goes on when its node is killed with chunks under way", async () => {
    model.write(10);
    await doomed.process.end("SIGKILL");
    await caughtUp();
    model.write(10);
    await caughtUp();
  });

  await step("the page ends with the stored answer, and so does a new one", async () => {
    model.write(Infinity);
    const answer = () => page.locator("#answer[aria-busy=false]").textContent();
    const stored = await client.job(id!).result();
    assert.ok(String(stored).endsWith(PASSAGE));
    assert.equal(await answer(), stored);
    assert.equal(connections, 2, "only the reload has made the browser connect again");
    await page.reload();
    assert.equal(await answer(), stored);
  });
});

/** The example agent sends only what was shown, once, and its page ends with the stored answer. */
import assert from "node:assert/strict";
import { database } from "../../examples/agent/database.ts";
import { type MockRequest, startMockProvider } from "../../examples/agent/mock_provider.ts";
import { createApp } from "../../examples/agent/web.ts";
import { createClient } from "../../sdk/typescript/client.ts";
import { EventParser } from "../../sdk/typescript/client/event_source.ts";
import { findBrowser, openPage, picture, startBrowser, violations } from "../support/browser.ts";
import { eventually } from "../support/eventually.ts";
import { isAlive } from "../support/processes.ts";
import { Workspace } from "../support/workspace.ts";
import { run } from "./agent_process.ts";
import type { Page } from "./deps.ts";

const PROGRAM = await findBrowser();
const LOOK = { theme: "light", width: 1360 } as const;
const PASSAGES = Array.from(
  { length: 40 },
  (_, at) => `Passage ${at} has <b>"ü"</b> 🙂, and password="x".`,
);

function refusal(status: number, message: string, retryAfter = ""): Response {
  return Response.json({ error: { message } }, { status, headers: { "retry-after": retryAfter } });
}

function turnOf({ messages }: MockRequest): number | undefined {
  return messages && messages.filter(({ role }) => role === "tool").length + 1;
}

function cardOf(page: Page, name: string) {
  const card = page.getByRole("group", { name: `Mail to ${name}@example.com` });
  return {
    card,
    button: (name: string) => card.getByRole("button", { name }),
    outcome: () => card.locator("output:not(:empty)").textContent(),
  };
}

Deno.test("the example agent in a browser", { ignore: PROGRAM === undefined }, async (test) => {
  await using stack = new AsyncDisposableStack();
  const workspace = stack.use(await Workspace.create());
  const node = await workspace.start();
  const client = createClient({ url: node.url });

  const requests: MockRequest[] = [];
  let intercept: (request: MockRequest) => Response | undefined;
  /** Holds every answer after its first sentences, and sends the rest when it is resolved. */
  const gate = Promise.withResolvers<void>();
  const heldTexts: string[] = [];
  const provider = startMockProvider({
    intercept(request) {
      requests.push(request);
      return intercept(request);
    },
    beforeWord(sent) {
      if (!sent.endsWith("\n\nMail")) return;
      heldTexts.push(sent);
      return gate.promise;
    },
  });
  stack.use(provider.server);
  stack.defer(() => gate.resolve());

  Deno.env.set("AGENT_DATABASE", workspace.path("agent.db"));
  stack.adopt(database(), (opened) => opened.close());
  const sentMails = () =>
    database().prepare("SELECT * FROM outbox").all().map((
      { recipient, body },
    ) => [recipient, body]);
  const web = stack.use(
    Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, createApp(node.url).fetch),
  );
  const url = `http://127.0.0.1:${web.addr.port}`;

  const env = { ...provider.env, ORRERY_URL: node.url };
  let worker = run("worker.ts", { ...env, AGENT_APPROVAL_TIMEOUT: "100ms" });
  stack.defer(() => worker.end("SIGKILL"));
  const replaceWorker = async (signal: Deno.Signal) => {
    await worker.end(signal);
    worker = run("worker.ts", { ...env, AGENT_APPROVAL_TIMEOUT: "1d" });
  };

  const browser = stack.use(await startBrowser(PROGRAM!));
  const { page, complaints } = await openPage(browser, LOOK);
  const { page: other } = await openPage(browser, LOOK);
  const job = () => client.job(new URL(page.url()).searchParams.get("chat")!);
  const answer = () => page.locator("#answer").textContent();
  const lastAnswer = () => page.locator("#answer[aria-busy=false]").textContent();
  const ask = async (question: string) => {
    await page.goto(url);
    await page.getByLabel("Question").fill(question);
    await page.getByRole("button", { name: "Ask" }).dblclick();
    await page.waitForURL(/chat=/);
  };
  /** Each step goes on from the one before it. */
  const step = async (name: string, body: () => Promise<void>) =>
    assert.ok(await test.step(name, body));

  await step(
    "passages are embedded in groups, and only a refused group is sent again",
    async () => {
      intercept = () => requests.length === 1 ? refusal(429, "slow down", "0.1") : undefined;
      await (await client.submit("index-passages", PASSAGES)).result();
      assert.equal(requests.length, 4);
      assert.deepEqual(
        requests.slice(1).flatMap(({ input = [] }) => input).sort(),
        PASSAGES.toSorted(),
      );
    },
  );

  await step("a 429 pauses the provider's queue, and no other", async () => {
    intercept = (request) => turnOf(request) === 3 ? refusal(429, "slow down", "3000") : undefined;
    await ask("Mail ann@example.com, bob@example.com, cy@example.com and di@example.com.");
    await page.getByText("The provider is busy").waitFor();
    assert.equal((await client.jobs({ name: "chat" })).jobs.length, 1);
    await eventually(async () => (await client.queues.get("provider")).cooldownUntil ?? undefined, {
      what: "the cooldown",
    });
    await (await client.submit("noop", null)).result();
    // From here on, drafts don't expire.
    await replaceWorker("SIGTERM");
    intercept = () => undefined;
    await client.queues.cooldown("provider", { for: 0 });
    await job().runNow();
  });

  await step("an approval after its time-out doesn't release the next mail", async () => {
    const [ann, bob] = [cardOf(page, "ann"), cardOf(page, "bob")];
    assert.equal(await ann.outcome(), "expired");
    await bob.card.waitFor();
    // This is the page of someone who hasn't seen the time-out yet.
    await Promise.all([
      page.waitForResponse(/drafts/),
      page.evaluate(
        `document.querySelector("fieldset").disabled = false; document.querySelector("fieldset button").click()`,
      ),
    ]);
    await bob.button("Reject").click();
    assert.equal(await bob.outcome(), "rejected");
  });

  await step("a double click and an old tab approve one mail", async () => {
    const [cy, di] = [cardOf(page, "cy"), cardOf(page, "di")];
    await other.goto(page.url());
    await cardOf(other, "cy").card.waitFor();
    await other.route(/chats\/[^/]+$/, (route) => route.abort());
    await other.getByText("Reconnecting").waitFor();
    await cy.button("Approve").dblclick();
    assert.equal(await cy.outcome(), "sent");
    await di.card.waitFor();
    await Promise.all([
      other.waitForResponse(/drafts/),
      cardOf(other, "cy").button("Approve").click(),
    ]);
    await cardOf(other, "cy").button("Reject").click();
    await other.getByText("It is too late").waitFor();
    await page.getByText("Waiting for your approval").waitFor();
    await picture(page, "agent-approval");
    assert.deepEqual(await violations(page), []);
  });

  await step(
    "the dashboard shows the handler's attempts, and its signal form has the draft's key",
    async () => {
      const di = cardOf(page, "di");
      await other.unrouteAll();
      await other.goto(`${node.url}/#/jobs/${job().id}`);
      const key = await di.card.getAttribute("id");
      await other.getByText(`with the key "${key}"`).first().waitFor();
      await other.getByText("1 of 5").waitFor();
      await other.getByRole("button", { name: "Send a signal…" }).click();
      const field = (name: string) => other.getByRole("dialog").getByRole("combobox", { name });
      assert.equal(await field("Key").inputValue(), key);
      await field("Signal").fill("stop");
      assert.equal(await field("Key").inputValue(), "");
      await field("Signal").fill("approval");
      await picture(other, "agent-signal");
      await other.getByRole("button", { name: "Send", exact: true }).click();
      assert.equal(await di.outcome(), "rejected");
      await other.goto("about:blank");
    },
  );

  await step(
    "after a reload and kill -9 in mid-answer, the page ends with the stored answer",
    async () => {
      const showsTry = async (index: number) => {
        let shown: string | null;
        await eventually(async () => (shown = await answer()) === heldTexts[index] || undefined, {
          what: () => `${heldTexts[index]} instead of ${shown}`,
        });
      };
      await showsTry(0);
      await page.reload();
      await showsTry(0);
      await replaceWorker("SIGKILL");
      await showsTry(1);
      assert.notEqual(heldTexts[0], heldTexts[1]);
      gate.resolve();
      await page.getByText("Done.").waitFor();
      const { result, attempt } = await job().get();
      assert.equal(await lastAnswer(), result);
      assert.ok(String(result).startsWith(`${heldTexts[1]} to ann`));
      assert.deepEqual(sentMails(), [[
        "cy@example.com",
        await cardOf(page, "cy").card.locator("p").textContent(),
      ]]);
      // Only the refused call and the interrupted one were repeated, and neither used an attempt.
      assert.deepEqual(requests.flatMap((request) => turnOf(request) ?? []), [
        1,
        2,
        3,
        3,
        4,
        5,
        6,
        6,
      ]);
      assert.equal(attempt, 1);
    },
  );

  await step(
    "a cut reply is tried again, and a 400 fails the job with the provider's message",
    async () => {
      const responses = [
        new Response('data: {"choices":[{"delta":{"content":"Half"}}]}\n\n'),
        refusal(400, "The prompt is too long."),
      ];
      intercept = () => responses.shift();
      await ask("Why?");
      await page.getByText("The agent has failed: The prompt is too long.").waitFor();
      assert.deepEqual([(await job().get()).attempt, await lastAnswer()], [2, ""]);
      assert.deepEqual(complaints, []);
    },
  );

  await step(
    "the dashboard tells children apart, and doesn't show the default limit as theirs",
    async () => {
      await other.goto(`${node.url}/#/jobs`);
      const row = other.getByRole("row", { name: /embed-group.*…[0-9a-f]{4}-2/ });
      assert.doesNotMatch(await row.innerText(), / of 3/);
      await picture(other, "agent-jobs");
    },
  );
});

Deno.test("one command starts the example with its mock, and leaves no worker behind", async () => {
  await using workspace = await Workspace.create();
  const example = run("main.ts", { AGENT_DATABASE: workspace.path("agent.db") }, [workspace.dir]);
  try {
    const chat = `${await example.printed(/The agent is at (\S+)\n/)}/chats/chat-1`;
    await fetch(chat, { method: "PUT", body: '{"question": "What is a signal?"}' });
    const events = new EventParser().push(await (await fetch(`${chat}/stream`)).bytes());
    const answer = events.map(({ data }) => data["value"]).join("");
    assert.match(answer, /The manual says:\n\n\w/);
  } finally {
    await example.end("SIGTERM");
  }
  const pid = Number(await example.printed(/kill -9 (\d+)/));
  await eventually(async () => !await isAlive(pid) || undefined, { what: "the worker's end" });
});

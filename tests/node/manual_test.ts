/** The manual's examples that need a real node. The others are in tests/virtual/manual_test.ts. */
import assert from "node:assert/strict";
import { createClient } from "../../sdk/typescript/client.ts";
import { createWorker, type Middleware, type Worker } from "../../sdk/typescript/worker.ts";
import { eventually } from "../support/eventually.ts";
import { ManualExamples, moduleUrl } from "../support/manual_examples.ts";
import { runScript } from "../support/manual_shell.ts";
import { Receiver } from "../support/receiver.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("the manual's examples work on a real node", async (test) => {
  const { executors } = JSON.parse(new ManualExamples("built-in-handlers.md").block('"allow"'));
  const config = { executors: { ...executors, http: { allowPrivate: true } } };
  await using workspace = await Workspace.create({ config });
  await workspace.writeHandler("export", new ManualExamples("sandboxes.md").block("writeFile"));
  const { node: { url }, client } = await workspace.serve();

  await test.step("docs/sandboxes.md: the handler has the permissions that it needs", async () => {
    const { id } = await client.submit({ name: "export", payload: { text: "rows" } });
    assert.equal((await client.finish(id)).error, null);
    assert.equal(await Deno.readTextFile(workspace.path(`exports/${id}.txt`)), "rows");
  });

  await test.step("docs/built-in-handlers.md", async () => {
    const page = new ManualExamples("built-in-handlers.md");
    await using hook = Receiver.start();
    const call = page.block("submit http").replaceAll(/https?:[^"]+/g, hook.url);
    await runScript(call + page.block("submit command"), { url, fetch });
    await client.complete(await client.list("name=http"));
    assert.deepEqual(hook.requests.map(({ body }) => body), [{ order: 7 }]);
  });

  await test.step("docs/workers.md", async () => {
    const page = new ManualExamples("workers.md", url);
    const sent: unknown[] = [];
    let stop = () => Promise.resolve();
    const scope = {
      invoices: { render: (id: number) => `invoice ${id}` },
      mailer: { send: (pdf: string) => sent.push(pdf) },
      process: { env: {}, once: (_signal: string, listener: typeof stop) => stop = listener },
    };
    await page.import("sendInvoice", { scope });
    try {
      const { id } = await client.submit({ name: "send-invoice", payload: { id: 7 } });
      assert.equal((await client.finish(id)).error, null);
      assert.deepEqual(sent, ["invoice 7"]);
    } finally {
      await stop();
    }

    const injected = await page.import<{ worker: Worker }>("welcome(services)", {
      exports: ["worker"],
      scope: { createWorker, url, services: scope },
    });
    await injected.worker.start();
    try {
      const { id } = await client.submit({ name: "welcome", payload: { email: "ann" } });
      assert.equal((await client.finish(id)).error, null);
      assert.equal(sent.at(-1), "ann");
    } finally {
      await injected.worker.stop();
    }

    const seen: unknown[] = [];
    const { worker } = await page.import<{ worker: Worker }>("Middleware", {
      exports: ["worker"],
      scope: {
        url,
        handlers: [{ name: "broken", run: () => Promise.reject(new Error("no paper")) }],
        durations: { startTimer: (labels: unknown) => () => seen.push(labels) },
        logContext: {
          run: (fields: unknown, next: Parameters<Middleware>[1]) => (seen.push(fields), next()),
        },
      },
    });
    let notified: unknown[] | undefined;
    const support = { notify: (...told: unknown[]) => notified = told };
    await page.import("worker.on", { scope: { worker, support } });
    await worker.start();
    try {
      const { id } = await client.submit({ name: "broken", retry: { attempts: 1 } });
      assert.deepEqual(await eventually(() => notified, { what: "the event" }), [id, "no paper"]);
      assert.deepEqual(seen, [{ jobId: id }, { name: "broken" }]);
    } finally {
      await worker.stop();
    }
    page.assertAllUsed();
  });

  await test.step("docs/cli.md", async () => {
    const script = new ManualExamples("cli.md").block("orrery submit");
    for (const output of await runScript(script, { url, fetch })) {
      assert.match(output, /order-7[^]*completed/);
    }
  });

  await test.step("docs/client.md", async () => {
    const page = new ManualExamples("client.md", url);
    const run = (_ctx: unknown, { cents }: { cents: number }) => ({ charge: cents });
    const sendInvoice = { name: "send-invoice", run };
    const worker = createWorker({ url, handlers: [sendInvoice] });
    const printed: unknown[] = [];
    const console = { log: (first: unknown) => printed.push(first) };
    await worker.start();
    try {
      const { charge } = await page.import<{ charge: number }>("sendInvoice", {
        scope: { console },
        imports: {
          "./jobs.ts": moduleUrl("", { scope: { sendInvoice }, exports: ["sendInvoice"] }),
        },
        exports: ["charge"],
      });
      assert.deepEqual([charge, printed.at(-1)], [4200, "completed"]);
    } finally {
      await worker.stop();
    }
    await page.import('hello: "world"', { scope: { console } });
    assert.deepEqual(printed.at(-1), { hello: "world" });
    const { outcomes } = await page.import<{ outcomes: { kind: string }[] }>("welcome-$", {
      scope: { client: createClient({ url }), users: [{ id: 1 }, { id: 2 }] },
      exports: ["outcomes"],
    });
    assert.deepEqual(outcomes.map(({ kind }) => kind), ["accepted", "accepted"]);
    await page.import("./client.mjs", {
      scope: { console, url, key: undefined },
      imports: { "./client.mjs": import.meta.resolve("../../gateway/client.ts") },
    });
    assert.deepEqual(printed.at(-1), { to: "x" });
    page.assertAllUsed();
  });
});

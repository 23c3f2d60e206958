/** Where inherited keys, inherited retry rules and the default timeout reach, and what they leave alone. */
import assert from "node:assert/strict";
import { templateOf } from "../../sdk/typescript/bullmq/job_fields.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { jobRequestOf } from "../../services/import/exported.ts";
import { createTestNode } from "../../testing.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";

interface Shown {
  readonly retry: { readonly inherit?: string[]; readonly notOn: string[] };
  readonly error: { readonly message: string };
}
type Polled = { attempts: { token: string; timeoutMs?: number; maxAttempts: number }[] };
const POLL = { poll: { number: 1, free: 5, waitMs: 1_000 } };

Deno.test("jobs of BullMQ keep their own retry rules, whatever their handler declares", async () => {
  const handlers = [{ name: "native", retry: { factor: 9, notOn: ["Error"] }, run() {} }];
  const { ask } = virtualNode(NOW, {}, { handlers });
  for (const opts of [{}, { attempts: 4, backoff: 50 }]) {
    const { retry } = await ask<Shown>("POST /job", templateOf("bull", { name: "native", opts }));
    assert.partialDeepStrictEqual(retry, { attempts: opts.attempts ?? 1, factor: 2 });
    assert.deepEqual([retry.notOn, retry.inherit], [[], undefined]);
  }
});

Deno.test("an imported job keeps the retry rules that it was exported with", async () => {
  const handlers = [{ name: "native", retry: { factor: 9, notOn: ["Error"] }, run() {} }];
  const { ask } = virtualNode(NOW, {}, { handlers });
  for (const retry of [undefined, { attempts: 5 }, { attempts: 5, inherit: false }]) {
    const exported = await ask("POST /job", { name: "native", delay: "1h", retry });
    const request = { ...jobRequestOf(exported) as object, id: undefined };
    assert.deepEqual((await ask("POST /job", request))["retry"], exported["retry"]);
  }
});

Deno.test("the workers of BullMQ and Celery get no timeout from a node's defaults", async () => {
  const { ask } = virtualNode(NOW, { defaults: "0.10" });
  await ask("POST /job", templateOf("bull", { name: "mail", opts: {} }));
  await ask("POST /job", { name: "shop.add", queue: "celery" });
  const workers = [
    {
      id: "b",
      sdk: "orrery-js/0.10.0 orrery-bullmq",
      handlers: [],
      fallback: true,
      queues: ["bull"],
    },
    { id: "c", sdk: "orrery-python/0.10.0 orrery.celery", handlers: [{ name: "shop.add" }] },
  ];
  for (const worker of workers) {
    const { attempts } = await ask<Polled>("POST /work", { worker, ...POLL });
    assert.deepEqual(attempts.map(({ timeoutMs }) => timeoutMs), [undefined]);
  }
});

Deno.test("a timeout names the option only if it is the worker's default", async () => {
  for (
    const [suffix, isNamed] of [
      [" idle/600000", true],
      [" idle-partly/600000", true],
      ["", false],
    ] as const
  ) {
    const { ask } = virtualNode(NOW);
    const worker = {
      id: "w",
      sdk: `orrery-go/0.11.0${suffix}`,
      handlers: [{ name: "a" }],
    };
    await ask("POST /job", { id: "j", name: "a", retry: { attempts: 1 } });
    const { token } = (await ask<Polled>("POST /work", { worker, ...POLL })).attempts[0]!;
    await ask("POST /work", { worker, reports: [{ kind: "timeout", token, seq: 1 }] });
    const { message } = (await ask<Shown>("GET /job/j")).error;
    assert.equal(message.includes("the default `idleTimeout`"), isNamed, message);
  }
});

Deno.test("every queue inherits keys, also after a change, until it says otherwise", async () => {
  type Queue = { name: string; perKey: { inherit?: boolean } };
  const { ask } = virtualNode(NOW, { queues: { off: { perKey: { inherit: false } } } });
  await ask("POST /job", { name: "work", queue: "used" });
  await ask("PUT /queue/limited", { perKey: { concurrency: 2 } });
  await ask("PUT /queue/declined", { perKey: { inherit: false } });
  await ask("PUT /queue/declined", { concurrency: 3 });
  const { queues } = await ask<{ queues: Queue[] }>("GET /queues");
  assert.deepEqual(
    Object.fromEntries(queues.map(({ name, perKey }) => [name, perKey.inherit])),
    { declined: undefined, limited: true, off: undefined, used: true },
  );
});

Deno.test("the jobs of a declared schedule inherit retry rules", async () => {
  const schedule = { every: "1h", retry: { attempts: 5 } };
  const { ask } = virtualNode(NOW, {}, { handlers: [{ name: "report", schedule, run() {} }] });
  const { job } = await ask<{ job: Shown }>("GET /schedule/report");
  assert.ok(job.retry.inherit?.includes("notOn"));
});

Deno.test("a worker and a test node explain defaults of 0.10 that were written as a number", () => {
  const options = { handlers: [{ name: "idle", run() {} }], defaults: 0.10 as never };
  const hint = /If you wrote 0\.10, put it in quotes/;
  assert.throws(() => createWorker({ ...options, url: "http://127.0.0.1:9" }), hint);
  assert.throws(() => createTestNode(options), hint);
});

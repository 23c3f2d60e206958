/** Where a node's `defaults` reach, and what they leave alone. */
import assert from "node:assert/strict";
import { templateOf } from "../../sdk/typescript/bullmq/job_fields.ts";
import { createWorker } from "../../sdk/typescript/worker.ts";
import { createTestNode } from "../../testing.ts";
import { virtualNode } from "../support/virtual_node.ts";

const NOW = "2027-01-10T12:00:00Z";
const ON = { defaults: "0.8" };

interface Shown {
  readonly retry: { readonly inherit?: string[] };
  readonly error: { readonly message: string };
}
type Polled = { attempts: { token: string; timeoutMs?: number; maxAttempts: number }[] };
const POLL = { poll: { number: 1, free: 5, waitMs: 1_000 } };

Deno.test("jobs of BullMQ and Celery keep their own rules on a node with defaults", async () => {
  const seenWith = async (config: Record<string, unknown>) => {
    const warnings: string[] = [];
    const { ask } = virtualNode(NOW, config, {
      handlers: [{ name: "native", retry: { factor: 9, notOn: ["Error"] }, run() {} }],
      log: (level, message) => void (level === "warn" && warnings.push(message)),
    });
    const jobs = ["native", "mail"].flatMap((name) =>
      [{}, { attempts: 4, backoff: 50 }].map((opts) => templateOf("bull", { name, opts }))
    );
    const retries = [];
    for (const job of [...jobs, { name: "shop.add", queue: "celery" }]) {
      retries.push((await ask<Shown>("POST /job", job)).retry);
    }
    for (
      const worker of [
        {
          id: "b",
          sdk: "orrery-js/0.8.0 orrery-bullmq",
          handlers: [],
          fallback: true,
          queues: ["bull"],
        },
        { id: "c", sdk: "orrery-python/0.8.0 orrery.celery", handlers: [{ name: "shop.add" }] },
      ]
    ) {
      const { attempts } = await ask<Polled>("POST /work", { worker, ...POLL });
      assert.deepEqual(new Set(attempts.map(({ timeoutMs }) => timeoutMs)), new Set([undefined]));
    }
    return { retries, warnings };
  };
  assert.deepEqual(await seenWith(ON), await seenWith({}));
});

Deno.test("a timeout names the option only if it is the worker's default", async () => {
  for (
    const [suffix, timeout, isNamed] of [
      [" defaults/0.8", undefined, true],
      [" defaults/0.8", "10m", false],
      ["", undefined, false],
    ] as const
  ) {
    const { ask } = virtualNode(NOW);
    const worker = {
      id: "w",
      sdk: `orrery-go/0.8.0${suffix}`,
      handlers: [{ name: "a", timeout: "10m" }],
    };
    await ask("POST /job", { id: "j", name: "a", timeout, retry: { attempts: 1 } });
    const { token } = (await ask<Polled>("POST /work", { worker, ...POLL })).attempts[0]!;
    await ask("POST /work", { worker, reports: [{ kind: "timeout", token, seq: 1 }] });
    const { message } = (await ask<Shown>("GET /job/j")).error;
    assert.equal(message.includes("the default `timeout`"), isNamed, message);
  }
});

Deno.test("every queue inherits keys, also after a change, until it says otherwise", async () => {
  type Queue = { name: string; perKey: { inherit?: boolean } };
  const { ask } = virtualNode(NOW, { ...ON, queues: { off: { perKey: { inherit: false } } } });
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
  const { ask } = virtualNode(NOW, ON, { handlers: [{ name: "report", schedule, run() {} }] });
  const { job } = await ask<{ job: Shown }>("GET /schedule/report");
  assert.ok(job.retry.inherit?.includes("notOn"));
});

Deno.test("a worker and a test node explain defaults of 0.10 that were written as a number", () => {
  const options = { handlers: [{ name: "idle", run() {} }], defaults: 0.10 as never };
  const hint = /If you wrote 0\.10, put it in quotes/;
  assert.throws(() => createWorker({ ...options, url: "http://127.0.0.1:9" }), hint);
  assert.throws(() => createTestNode(options), hint);
});

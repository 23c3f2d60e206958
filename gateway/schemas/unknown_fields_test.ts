import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

Deno.test("a guessed field is refused with the one that was meant", async () => {
  const guessed = { type: "x", data: 1, retries: 3, run_at: "x", priorty: 1, colour: 1 };
  const body = { name: "x", retry: { max_retries: 2, data: 1 }, ...guessed };
  const { json } = await setup().ask("POST /job", { body });
  const errors = json["errors"] as { path: string; message: string }[];
  assert.deepEqual(errors.map(({ path, message }) => `${path}: ${message}`).sort(), [
    "colour: unknown field",
    "data: unknown field; did you mean payload?",
    "priorty: unknown field; did you mean priority?",
    "retries: unknown field; did you mean retry.attempts? It counts the first run too",
    "retry.data: unknown field",
    "retry.max_retries: unknown field; did you mean attempts? It counts the first run too",
    "run_at: unknown field; did you mean runAt?",
    "type: unknown field; did you mean name?",
  ]);
});

Deno.test("another system's option is refused with the place that it has here", async () => {
  const { ask } = setup();
  for (
    const [request, body, hint] of [
      ["POST /job", { concurrency: 3 }, "PUT /queue/{name}"],
      ["POST /job", { removeOnComplete: true }, "mean retention.completed?"],
      ["POST /job", { retry: { limit: 3 } }, "mean attempts?"],
      ["POST /job", { retry: { retryLimit: 3 } }, "It counts the first run too"],
      ["POST /job", { maxStalledCount: 3 }, "at-most-once"],
      ["POST /job", { lifo: true }, "higher priority"],
      ["POST /job", { keepLogs: 3 }, "1,000 lines"],
      ["POST /flow", { jobs: [{ job: { failParentOnFailure: true } }] }, "fails its flow"],
      ["POST /job", { schedule: { limit: 3 } }, "mean count?"],
      ["POST /job", [{ name: "a" }], "POST /jobs"],
      ["POST /schedule", { name: "a" }, "mean job.name?"],
      ["PUT /queue/a", { rate: { max: 3 } }, "mean limit?"],
    ] as const
  ) {
    const { status, text } = await ask(request, { body });
    assert.ok(status === 400 && text.includes(hint), text);
  }
});

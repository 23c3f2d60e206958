import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

Deno.test("every route is suggested for its path with a prefix, a final slash or another plural", async () => {
  const { ask } = setup();
  const paths = (await ask("GET /openapi.json")).json["paths"] as Record<string, object>;
  for (const [template, operations] of Object.entries(paths)) {
    if (template === "/" || template.startsWith("/dashboard")) continue;
    const path = template.replaceAll(/\{\w+\}/g, "X7");
    const plural = path.replace(
      /^\/[\w-]+/,
      (one) => one.endsWith("s") ? one.slice(0, -1) : `${one}s`,
    );
    for (const method of Object.keys(operations).map((name) => name.toUpperCase())) {
      for (const guess of [`${path}/`, `/api${path}`, `/api/v1${plural}`]) {
        const { status, text } = await ask(`${method} ${guess}`);
        assert.ok(status === 404 && text.includes(` ${method} ${path} (`), text);
      }
    }
  }
});

Deno.test("a wrong verb or method keeps its status, and is told the route that does it", async () => {
  const { ask } = setup();
  for (
    const [guess, status, meant] of [
      ["POST /job/7/cancel", 404, "DELETE /job/7"],
      ["DELETE /job/7/cancel", 404, "DELETE /job/7"],
      ["GET /job/7/status", 404, "GET /job/7"],
      ["GET /job/", 404, "GET /jobs"],
      ["POST /api/task/revoke/7", 404, "POST /job/7/revoke"],
      ["POST /jobs/7/promote", 404, "POST /job/7/run"],
      ["GET /jobs/failed", 404, "GET /jobs?state=failed"],
      ["POST /queues/mail/pause", 404, "PUT /queue/mail"],
      ["POST /queues/mail/jobs", 404, 'POST /job with "queue":"mail" in the body'],
      ["POST /webhooks/a/delete", 404, "DELETE /webhook/a"],
      ["POST /schedules", 405, "POST /schedule"],
      ["PUT /job/7", 405, "PATCH /job/7"],
    ] as const
  ) {
    const answer = await ask(guess);
    const told = /did you mean (.*) \(/.exec(String(answer.json["detail"]))?.[1];
    assert.deepEqual([answer.status, told], [status, meant], guess);
    assert.equal(answer.headers.get("content-type"), "application/problem+json");
  }
  assert.equal((await ask("HEAD /job/7/status")).status, 404);
  assert.match((await ask("DELETE /queue/a")).text, /related routes are GET \/queues, /);
  for (const path of ["/nope", "/api", "/constructor", `/jobs/${"x".repeat(10_000)}`]) {
    assert.equal((await ask(`GET ${path}`)).json["detail"], "see /docs for the available routes");
  }
});

Deno.test("a caller without a key gets no hint", async () => {
  const { ask } = setup({
    security: { keys: { find: () => undefined }, limiter: undefined as never },
  });
  const { detail } = (await ask("GET /nope")).json;
  for (const guess of ["GET /jobs/7", "GET /job/7/status", "PUT /job/7", "GET /health"]) {
    const { status, json } = await ask(guess);
    assert.deepEqual([status, json["detail"]], [401, detail]);
  }
});

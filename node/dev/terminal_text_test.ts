import assert from "node:assert/strict";
import { jobIn, NOW_MS } from "../../actors/job/testing/samples.ts";
import type { AttemptRecord } from "../../actors/job/state.ts";
import { ecsLine } from "../../runtime/telemetry/ecs.ts";
import { jobTexts, logText, PLAIN, timeText } from "./terminal_text.ts";

const said = (level: string, message: string, fields: Record<string, unknown>) =>
  logText(ecsLine({ atMs: 0, level, message, fields }, {}), PLAIN);

Deno.test("logText() prints what matters to a developer, and nothing about the node's end", () => {
  const ready = { event: "node.ready", http: "http://127.0.0.1:8080" };
  assert.equal(said("info", "ready", ready), "ready  http://127.0.0.1:8080 is the dashboard");
  assert.match(said("info", "", { event: "handlers.loaded", files: "" }) ?? "", /`orrery init`/);
  const broken = { event: "handlers.unusable", file: "a.ts", problem: "syntax error", still: "a" };
  assert.equal(
    said("error", "", broken),
    "a.ts  syntax error\n  a keeps running its last working version",
  );
  const warning = "timeout: 30 is 30 milliseconds";
  const doubtful = { event: "handlers.warning", file: "a.ts", warning };
  assert.equal(said("warn", "", doubtful), `a.ts  ${warning}`);
  assert.equal(said("warn", "slow", { ms: 3, why: "disk" }), "warn  slow  ms=3 why=disk");
  const error = new Error("locked", { cause: new Error("by another") });
  assert.equal(said("warn", "no store", { error }), "warn  no store: locked");
  assert.equal(said("error", "locked", { error }), "error  locked");
  assert.equal(said("info", "node stopped", { event: "node.stopped" }), undefined);
});

Deno.test("jobTexts() prints each failure once, with the error as it was thrown, and the end", () => {
  const attempt = (number: number, outcome: AttemptRecord["outcome"]): AttemptRecord => ({
    number,
    outcome,
    node: "a",
    startedAtMs: NOW_MS + number,
    finishedAtMs: NOW_MS + 10,
    error: outcome === "ok" ? null : { name: "Error", message: "no" },
  });
  const attempts = [attempt(1, "error"), attempt(2, "timeout")];
  const error = {
    name: "Error",
    message: "no",
    stack: "Error: no\n    at run (file:///srv/a.ts:1:2)",
  };
  const failing = jobIn("retrying", { attempts, error, runAtMs: NOW_MS + 60_000 });
  assert.deepEqual(jobTexts(failing, NOW_MS + 1, PLAIN), [
    "attempt 2 timed out  Error: no\n    at run (/srv/a.ts:1:2)",
    `again at ${timeText(NOW_MS + 60_000)}`,
  ]);
  const done = jobIn("completed", { attempts: [...attempts, attempt(3, "ok")], result: '{"a":1}' });
  assert.deepEqual(jobTexts(done, NOW_MS + 2, PLAIN), ['completed in 7 ms  {"a":1}']);
  const expired = jobIn("failed", { error: { name: "Expired", message: "too late" } });
  assert.deepEqual(jobTexts(expired, 0, PLAIN), ["failed with no retries left  Expired: too late"]);
});

import assert from "node:assert/strict";
import { Fault } from "../../runtime/fault.ts";
import { Refused } from "../../services/refused.ts";
import { problemResponse } from "./problem.ts";
import { failureProblem, unmetProblem } from "./refusals.ts";

Deno.test("each outcome of a service has one status, and names the thing", () => {
  const cases = [
    [{ kind: "missing" }, 404, "there is no flow f-1"],
    [
      { kind: "refused", why: "it is over" },
      409,
      "it is over",
    ],
    [{ kind: "busy" }, 503, "the flow is temporarily unavailable; nothing was changed"],
    [
      { kind: "unknown" },
      504,
      "the outcome is unknown: the change may still happen; check the flow",
    ],
  ] as const;
  for (const [outcome, status, detail] of cases) {
    const problem = unmetProblem(outcome, "flow", "f-1");
    assert.deepEqual([problem.status, problem.detail], [status, detail]);
  }
  const refused = unmetProblem({ kind: "refused", why: "", state: "running" }, "job", "a");
  assert.equal(refused.document("/")["state"], "running");
});

Deno.test("what a service refuses is told as it says; a failure that nobody expected, only to the log", () => {
  const told: unknown[] = [];
  const problemOf = (error: unknown) =>
    failureProblem(error, { where: "/a", unexpected: (error) => void told.push(error) });
  const full = problemResponse(problemOf(new Refused("storage-full", "full", 60)), "/a");
  assert.deepEqual([full.status, full.headers.get("retry-after")], [429, "60"]);
  const denied = problemOf(new Refused("not-permitted", "the queue is another's"));
  assert.deepEqual([denied.status, denied.detail], [403, "the queue is another's"]);
  assert.match(denied.more.headers?.["www-authenticate"] ?? "", /insufficient_scope/);
  assert.equal(problemOf(new Refused("busy", "later")).status, 503);
  assert.equal(problemOf(new Fault("insert", "timeout", { message: "slow" })).status, 504);
  assert.deepEqual(told, []);
  const bug = new TypeError("secret is undefined");
  const problem = problemOf(bug);
  assert.equal(problem.status, 500);
  assert.doesNotMatch(problem.detail, /secret/);
  assert.deepEqual(told, [bug]);
});

import assert from "node:assert/strict";
import { planned as plannedOf, problemOf } from "../testing/planned.ts";

const planned = (...args: string[]) => plannedOf(args);

Deno.test("update sends what is given, and null for what is taken away", () => {
  const plan = planned(
    ...["update", "a/1", "--delay", "2h", "--priority", "9", "--payload", '{"n":1}', "--tag", "eu"],
    ...["--attempts", "5", "--timeout", "none", "--expires", "10m", "--queue", "slow"],
  );
  assert.deepEqual([plan.method, plan.path], ["PATCH", "/job/a%2F1"]);
  assert.deepEqual(JSON.parse(plan.body ?? ""), {
    delay: "2h",
    priority: 9,
    payload: { n: 1 },
    tags: ["eu"],
    retry: { attempts: 5 },
    timeout: null,
    expires: "10m",
    queue: "slow",
  });
  assert.match(problemOf(["update", "a", "--priority", "high"]) ?? "", /takes a number/);
});

Deno.test("purge deletes one, purge-all those of a filter; retry may begin from the start", () => {
  const purge = planned("purge", "a/1");
  assert.deepEqual([purge.method, purge.path, purge.body], ["POST", "/job/a%2F1/purge", null]);
  assert.equal(purge.show({ id: "a/1" }), "a/1  deleted");
  const all = planned("purge-all", "--state", "completed", "--tag", "eu");
  assert.deepEqual([all.path, JSON.parse(all.body ?? "")], [
    ...["/jobs/purge", { state: "completed", tag: "eu" }],
  ]);
  const again = planned("retry", "a", "--from-start").body;
  assert.deepEqual(JSON.parse(again ?? ""), { fromStart: true });
  const many = planned("retry-all", "--state", "completed", "--from-start").body;
  assert.deepEqual(JSON.parse(many ?? ""), { state: "completed", fromStart: true });
});

Deno.test("submit and schedules take an expiry", () => {
  const body = JSON.parse(planned("submit", "mail", "--expires", "10m").body ?? "");
  assert.deepEqual(body, { name: "mail", expires: "10m" });
  const cron = ["--cron", "0 2 * * *"];
  const schedule = planned("schedule", "create", "mail", "--expires", "10m", ...cron).body;
  assert.equal(JSON.parse(schedule ?? "").job.expires, "10m");
});

Deno.test("submit and update take --retry-inherit", () => {
  for (const command of ["submit", "update"]) {
    const { body } = planned(command, "a", "--attempts", "5", "--retry-inherit");
    assert.deepEqual(JSON.parse(body ?? "").retry, { attempts: 5, inherit: true });
  }
});

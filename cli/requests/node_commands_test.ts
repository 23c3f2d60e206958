import assert from "node:assert/strict";
import { planned } from "../testing/planned.ts";

const ANSWER = {
  node: "a",
  handlers: [{ name: "noop", kind: "builtin", file: null }, {
    name: "mail",
    kind: "module",
    file: "mail.ts",
    warnings: ["timeout: 30 is 30 milliseconds"],
  }],
  problems: [
    { file: "mail.ts", problem: "syntax error", handler: "mail" },
    { file: "new.ts", problem: "it has no default export", handler: null },
  ],
  loading: ["slow.ts"],
};

Deno.test("handlers shows what is loaded, and what is wrong with which file", () => {
  const { method, path, show } = planned(["handlers"]);
  assert.deepEqual([method, path], ["GET", "/handlers"]);
  assert.deepEqual(show(ANSWER).split("\n"), [
    "NAME  KIND     FILE",
    "noop  builtin  -",
    "mail  module   mail.ts",
    "mail.ts on a: timeout: 30 is 30 milliseconds",
    "mail.ts on a cannot be used: syntax error",
    "  mail keeps running its last working version",
    "new.ts on a cannot be used: it has no default export",
    "slow.ts on a is still being loaded",
  ]);
});

Deno.test("handlers shows replay warnings, also for the handlers of workers", () => {
  const lastSeenAt = "2027-01-01T00:00:00.000Z";
  const replayWarnings = [{
    handler: "pay",
    queue: "shop",
    text: "add a key",
    jobId: "j",
    lastSeenAt,
  }];
  assert.deepEqual(
    planned(["handlers"]).show({ ...ANSWER, replayWarnings }).split("\n").slice(-2),
    [
      "pay has a replay warning: add a key",
      `  last seen ${lastSeenAt} in job j, queue shop`,
    ],
  );
});

Deno.test("handlers reload has the node read its folder, and shows the same", () => {
  const { method, path, show } = planned(["handlers", "reload"]);
  assert.deepEqual([method, path], ["POST", "/handlers/reload"]);
  assert.match(show(ANSWER), /slow\.ts on a is still being loaded$/);
});

import assert from "node:assert/strict";
import { LastLines } from "../pool/last_lines.ts";
import {
  type AttemptReport,
  isAttemptReport,
  LOG_LINES_PER_REPORT_MAX,
  type SandboxEvent,
} from "../pool/protocol.ts";
import { ReportBuffer } from "./report_buffer.ts";

const OK: AttemptReport = { kind: "ended", outcome: { kind: "ok", result: "1" } };
const PLACE = { slot: 1, sequence: 9 };

function setup(lastLines = new LastLines()) {
  const deferred: (() => void)[] = [];
  const outbox = new ReportBuffer((flush) => deferred.push(flush), lastLines);
  const batches: SandboxEvent[][] = [];
  return {
    outbox,
    deferred,
    collect: () => outbox.collect((events) => batches.push(structuredClone([...events]))),
    /** Ends the turn; returns the batches that were sent. */
    turn() {
      deferred.splice(0).forEach((flush) => flush());
      return batches.splice(0);
    },
  };
}

Deno.test("ReportBuffer sends the reports of one turn as one batch", () => {
  const { outbox, deferred, collect, turn } = setup();
  collect();
  outbox.report(PLACE, OK);
  outbox.report({ slot: 2, sequence: 3 }, OK);
  assert.equal(deferred.length, 1);
  assert.deepEqual(turn(), [[[1, 9, OK], [2, 3, OK]]]);
});

Deno.test("ReportBuffer keeps reports until they are requested", () => {
  const { outbox, deferred, collect, turn } = setup();
  outbox.report(PLACE, OK);
  assert.equal(deferred.length, 0);
  collect();
  assert.deepEqual(turn(), [[[1, 9, OK]]]);
  outbox.report(PLACE, OK);
  assert.deepEqual(turn(), []);
});

Deno.test("ReportBuffer keeps the latest progress, gathers lines, and puts both before later reports", () => {
  const { outbox, collect, turn } = setup();
  collect();
  outbox.progress(PLACE, 10);
  outbox.log(PLACE, "a");
  outbox.progress(PLACE, 20);
  outbox.log(PLACE, "b");
  outbox.report(PLACE, OK);
  outbox.progress({ slot: 2, sequence: 3 }, 5);
  assert.deepEqual(turn(), [[
    [1, 9, { kind: "log", lines: ["a", "b"] }],
    [1, 9, { kind: "progress", percent: 20 }],
    [1, 9, OK],
    [2, 3, { kind: "progress", percent: 5 }],
  ]]);
});

Deno.test("ReportBuffer holds lines in the memory shared with its host until they are sent", () => {
  const lastLines = new LastLines();
  const { outbox, collect, turn } = setup(lastLines);
  collect();
  outbox.log(PLACE, "a");
  assert.deepEqual(lastLines.read(), [{ ...PLACE, line: "a" }]);
  turn();
  assert.deepEqual(lastLines.read(), []);
});

Deno.test("ReportBuffer splits lines that exceed the bound of one report", () => {
  const { outbox, collect, turn } = setup();
  collect();
  for (let at = 0; at < 2 * LOG_LINES_PER_REPORT_MAX + 1; at++) outbox.log(PLACE, "a");
  const reports = turn().flat().map(([, , report]) => report);
  assert.equal(reports.length, 3);
  assert.ok(reports.every(isAttemptReport));
});

import assert from "node:assert/strict";
import { oneLine } from "../../actors/alert/event.ts";
import { briefError } from "../../actors/job/attempt/error.ts";
import { failureOf } from "../../actors/job/failure/group.ts";
import type { JobState } from "../../actors/job/state.ts";
import { sharedKeyHash } from "../../actors/unique/names_driver.ts";
import { readText } from "../../executor/builtin/answer_text.ts";
import { boundedError } from "../../gateway/workers/reported_error.ts";
import { reportOf } from "../../handler/attempt/error_report.ts";
import { fitJson } from "../../handler/attempt/json.ts";
import { logLine, PrintedLines } from "../../handler/attempt/log.ts";
import { Fault } from "../../runtime/fault.ts";
import { redactText } from "../../runtime/telemetry/redact.ts";
import { bodyOfFault } from "../../runtime/transport/wire/fault_body.ts";
import { uniqueKeyOf } from "../../sdk/typescript/bullmq/job_fields.ts";

const CUTS: Readonly<Record<string, (text: string) => unknown>> = {
  "an alert's message": oneLine,
  "an error in the history": (message) => briefError({ name: "Error", message }),
  "a handler's error": (text) =>
    reportOf(Object.assign(new Error(text, { cause: text }), { name: text, code: text })),
  "a worker's error": (text) =>
    boundedError({ name: text, message: text, stack: text, code: text, bases: [text] }),
  "a line of a job's log": (text) => logLine([text, text]),
  "a text in the node's log": redactText,
  "the output in a result": (text) => fitJson(text, 1_000),
  "a fault for another node": (message) => bodyOfFault(new Fault("read", "timeout", { message })),
};

for (const [what, cut] of Object.entries(CUTS)) {
  Deno.test(`${what} is cut between characters`, () => {
    for (const start of ["", "a"]) {
      const json = JSON.stringify(cut(start + "😀".repeat(20_000)));
      assert.match(json, /😀/);
      assert.equal(/\\ud[89a-f]../.exec(json)?.[0], undefined);
    }
  });
}

Deno.test("an answer that is cut at its limit in bytes ends with a whole character", async () => {
  const read = async (body: Uint8Array, truncated: boolean) =>
    (await readText({ status: 200, headers: {}, body, truncated }, { bytesMax: 7 })).text;
  const bytes = new TextEncoder().encode("😀😀").subarray(0, 7);
  assert.equal(await read(bytes, true), "😀");
  assert.equal(await read(bytes, false), "😀\ufffd", "the server has sent that");
});

Deno.test("a character that is printed in two writes arrives whole", () => {
  const lines: string[] = [];
  const printed = new PrintedLines((line) => lines.push(line));
  for (const byte of new TextEncoder().encode("é😀\n日本")) printed.add(Uint8Array.of(byte));
  printed.end();
  assert.deepEqual(lines, ["é😀", "日本"]);
});

Deno.test("a failure group and a deduplication key that a cut feeds keep their stored ids", () => {
  const message = `a${"😀".repeat(200)}`;
  const job = {
    state: "failed",
    spec: { queue: "q", name: "n" },
    error: { name: "Error", message },
  };
  assert.equal(failureOf({ ...job, attempts: [] } as unknown as JobState), "q~1wdt2gi7ye");
  const key = uniqueKeyOf("q", "😀".repeat(200));
  assert.ok(key.isWellFormed());
  assert.equal(
    sharedKeyHash({ mode: "unique", key }),
    "unNlURpkBb79_n6Fhu4lkpc_S-kti8vDo5kFBUdSFTcI",
  );
});

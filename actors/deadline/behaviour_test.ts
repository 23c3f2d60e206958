import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { NOW_MS, specOf } from "../job/testing/samples.ts";
import { draftOfDeadline } from "./behaviour.ts";
import { draftsOfJob } from "./job_drafts.ts";

const id = actorId("order-7");
const spec = specOf({ sla: { startWithinMs: 10, finishWithinMs: 50, succeedWithinMs: 50 } });

Deno.test("draftOfDeadline() is for jobs with a service level, and comes before them (deadline.DL2)", () => {
  assert.equal(draftOfDeadline(specOf(), { id, nowMs: NOW_MS }), undefined);
  const ids = (of: typeof spec) => draftsOfJob(of, { id, nowMs: NOW_MS }).map(({ id }) => id);
  assert.match(ids(spec).join(), /^order-7@deadline-\w+,order-7$/);
  assert.deepEqual(ids(specOf()), ["order-7"]);
});

Deno.test("a deadline holds each moment once, the earliest first", () => {
  const draft = draftOfDeadline(spec, { id, nowMs: NOW_MS });
  assert.equal(draft?.body, "null");
  assert.deepEqual(JSON.parse(draft?.head ?? ""), [[NOW_MS + 10, NOW_MS + 50], null]);
});

Deno.test("a later job of the same id, or another spec, gets a deadline of its own (deadline.DL3)", () => {
  const sooner = specOf({ sla: { startWithinMs: 1, finishWithinMs: null } });
  const ids = [[spec, NOW_MS], [spec, NOW_MS + 1], [sooner, NOW_MS]] as const;
  assert.equal(new Set(ids.map(([of, nowMs]) => draftOfDeadline(of, { id, nowMs })?.id)).size, 3);
});

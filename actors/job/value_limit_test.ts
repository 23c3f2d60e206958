import assert from "node:assert/strict";
import { actorId } from "../../runtime/ids.ts";
import { TRANSPORT_BODY_BYTES_MAX } from "../../runtime/limits.ts";
import { packBody } from "../../runtime/transport/wire/packing_driver.ts";
import { PARENTS_BYTES_MAX } from "../flow/parents.ts";
import { encodeStep } from "./attempt/step_journal.ts";
import { draftOfState } from "./codec.ts";
import { SUBMITTED_BYTES_MAX } from "./submitting/submission.ts";
import { jobIn, specOf } from "./testing/samples.ts";
import { VALUE_BYTES_MAX } from "./value_limit.ts";

/** JSON text that has twice its size inside other JSON. */
const quotes = (bytes: number) => JSON.stringify('"'.repeat(bytes / 2 - 1));
/** For the rest of a job's head, or for the smaller steps that are stored with a large one. */
const SPARE_BYTES = 1.5 * 1024 * 1024;

Deno.test("the largest job and the largest step fit into a message between nodes, however they are escaped", () => {
  const result = quotes(VALUE_BYTES_MAX);
  const spec = specOf({ payload: result, parents: quotes(PARENTS_BYTES_MAX) });
  const job = draftOfState(jobIn("completed", { spec, result }), actorId("large"));
  const submitted = [{
    kind: "submit",
    request: "{}",
    payload: quotes(SUBMITTED_BYTES_MAX),
  }] as const;
  const step = encodeStep({ name: "large", result, effects: { submitted, inner: [] } });
  for (const body of [job, step]) {
    const { length } = packBody(body);
    assert.ok(length + SPARE_BYTES <= TRANSPORT_BODY_BYTES_MAX, `${length} bytes`);
  }
});

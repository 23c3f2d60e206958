/**
 * RunAgain: the dialog in which a finished job runs again, as it was or with another payload.
 * @module
 */
import { get, part, post } from "../api.js";
import { RESUME_HINT } from "../parts/action_dialog.js";
import { firstChars } from "../parts/cut.js";
import { forDialog } from "../parts/dialogs.js";
import { el, toast } from "../parts/dom.js";
import { checkField, jsonField } from "./fields.js";
import { formDialog } from "./form.js";
import { payloadField } from "./payload_field.js";

/** @import * as api from "../api_types.ts" */

/**
 * Opens it, and says how it went.
 * @param {string} id of a completed, failed or cancelled job
 * @returns {Promise<boolean>} whether the job runs again
 */
export async function editAndRunAgain(id) {
  const path = /** @type {const} */ (`/job/${part(id)}`);
  const job = await forDialog(get(path));
  if (job === undefined) return false;
  const completed = job.state === "completed";
  const error = completed ? null : job.error;
  const advice = 'Select "From the start" to run them again.';
  const field = completed
    ? jsonField("Payload", "payload", { rows: 8 })
    : await forDialog(payloadField(job, { rows: 8, advice }));
  if (field === undefined) return false;
  const answer = await formDialog(`Run ${job.name} again`, {
    text: completed
      ? `${id} has completed. It runs again from the start, with new idempotency keys, and its result is replaced.`
      : `${id} keeps its id, its log and its attempts.`,
    fields: [
      error && el("p", { class: "note bad" }, firstChars(`${error.name}: ${error.message}`, 500)),
      field,
      !completed &&
      checkField("From the start:", "fromStart", {
        hint:
          "completed steps run again too, and all get new idempotency keys, so a payment is made again.",
      }),
      !completed && job.flowId !== null && !job.upfront &&
      checkField("Resume the flow despite a compensation.", "resumeFlow", {
        hint: RESUME_HINT,
        omitted: true,
      }),
    ],
    value: { payload: job.payload, fromStart: completed },
    confirm: "Run it again",
    /** @param {api.JobRetryRequest} values */
    submit: ({ payload = null, fromStart, resumeFlow }) =>
      post(`${path}/retry`, { fromStart, resumeFlow, ...(payload !== job.payload && { payload }) }),
  });
  if (answer !== null) toast("The job will run again");
  for (const text of answer?.warnings ?? []) toast(`Warning: ${text}`, "bad");
  return answer !== null;
}

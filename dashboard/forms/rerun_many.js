/**
 * RerunMany: the dialog that asks which step was wrong, and when, before the jobs of a filter are rerun from it.
 * @module
 */
import { post } from "../api.js";
import { forDialog } from "../parts/dialogs.js";
import { actOn } from "../parts/job_actions.js";
import { checkField, fieldRow, momentField, textField } from "./fields.js";
import { formDialog } from "./form.js";
import { RERUN_CHOICES } from "./rerun.js";

/** @import * as api from "../api_types.ts" */

/**
 * What was last asked for, because a repetition needs the same times.
 * @type {api.JobRetryAction}
 */
let last = {};

/**
 * @param {{filters: import("../parts/job_actions.js").Filter[], which: string}} jobs
 * @returns {Promise<boolean>} whether anything was tried
 */
export async function rerunMany(jobs) {
  const asked = formDialog("Rerun jobs from a step", {
    text: `${jobs.which} Only jobs that ran the step while it was wrong are rerun.`,
    fields: [
      textField("Step", "fromStep", {
        required: true,
        hint: "Its name, as a job's timeline shows it.",
      }),
      fieldRow(
        momentField("Wrong since", "stepAfter", { hint: "Leave it empty if it always was." }),
        momentField("Fixed at", "stepBefore", { required: true }),
      ),
      choiceField("onlyFailed"),
      choiceField("onlyItems"),
    ],
    value: last,
    confirm: "Preview",
    /** @param {api.JobRetryAction} terms */
    async submit(terms) {
      // The node checks the fields while they can still be corrected.
      await post("/jobs/retry", { ...terms, ids: ["none"], dryRun: true });
      return last = terms;
    },
  });
  const rerun = await forDialog(asked);
  return rerun ? await actOn("retry", { ...jobs, rerun }) : false;
}

/** @param {keyof typeof RERUN_CHOICES} option */
function choiceField(option) {
  const [label, hint] = RERUN_CHOICES[option];
  return checkField(label, option, { hint, omitted: true });
}

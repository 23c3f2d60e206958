/**
 * Complete: the dialog in which a person gives a job its result.
 * @module
 */
import { part, post } from "../api.js";
import { toast } from "../parts/dom.js";
import { checkField, jsonField } from "./fields.js";
import { formDialog } from "./form.js";

/** @import * as api from "../api_types.ts" */

/** @param {Pick<api.Job, "id" | "name">} job */
export async function completeByHand({ id, name }) {
  const job = await formDialog("Complete this job", {
    text:
      `${name} ${id} ends as if its handler had returned this result, so its parent, flow and ` +
      "key go on. The rest of its handler never runs, and its attached children are cancelled.",
    fields: [
      jsonField("Result", "result", { hint: "Any JSON. Empty means null." }),
      checkField("Drop the jobs that its steps have submitted", "dropSubmissions"),
    ],
    value: {},
    confirm: "Complete the job",
    /** @param {Partial<api.JobCompletion>} values */
    submit: ({ result = null, dropSubmissions }) =>
      post(`/job/${part(id)}/complete`, { result, dropSubmissions }),
  });
  if (job === null) return;
  toast("Completed");
  for (const text of job.warnings ?? []) toast(`Warning: ${text}`, "bad");
}

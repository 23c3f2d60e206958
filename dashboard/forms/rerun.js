/**
 * Rerun: the dialog in which a job runs again from one of its steps, after a dry run has said what that means.
 * @module
 */
import { part, post } from "../api.js";
import { resumeChoice } from "../parts/action_dialog.js";
import { ask } from "../parts/dialogs.js";
import { act, el, toast } from "../parts/dom.js";
import { count } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/**
 * Opens it, and says how it went.
 * @param {string} id
 * @param {Pick<api.TimelineEntry, "name" | "turn">} step
 * @param {() => unknown} load
 */
export async function rerunFrom(id, { name, turn }, load) {
  // Without an id, the dry run would leave out a job that was rerun before.
  const from = { fromStep: name, fromTurn: turn, rerunId: `page ${Date.now()}` };
  const answer = await post("/jobs/retry", { ids: [id], dryRun: true, ...from })
    .catch((error) => toast(error.message, "bad"));
  if (answer === undefined) return;
  const step = `"${name}"${turn > 1 ? ` #${turn}` : ""}`;
  const effects = answer.preview?.rerun ?? [];
  if (effects.length === 0) {
    const why = answer.refusals?.[0].example?.reason ?? "the job is gone";
    const text = `${why[0].toUpperCase()}${why.slice(1)}.`;
    return void await ask(`This job can't be rerun from ${step}`, { text, cancel: null });
  }
  const resume = el("input", { type: "checkbox" });
  const agreed = await ask(`Rerun this job from ${step}?`, {
    text: "Earlier steps keep their results. The results of the steps below are discarded.",
    fields: [
      el("ul", { class: "effects" }, effects.map(effectItem)),
      ...answer.flowJobs ? [resumeChoice(resume)] : [],
    ],
    confirm: "Rerun the job",
    kind: "danger",
  });
  if (agreed === null) return;
  const rerun = async () => {
    const body = { ...from, ...(resume.checked && { resumeFlow: true }) };
    const { warnings = [] } = await post(`/job/${part(id)}/retry`, body);
    for (const text of warnings) toast(`Warning: ${text}`, "bad");
  };
  await act(rerun, `The job runs again from ${step}`, load);
}

/** @param {api.RerunEffect} effect */
function effectItem({ name, count: times, description }) {
  const often = times > 1 ? ` (${count(times)} times)` : "";
  return el("li", {}, el("b", { dir: "auto" }, name), `${often} ${description}`);
}

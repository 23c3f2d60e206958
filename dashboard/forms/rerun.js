/**
 * Rerun: the dialog in which a job runs again from one of its steps, after a dry run has said what that means.
 * @module
 */
import { part, post } from "../api.js";
import { resumeChoice } from "../parts/action_dialog.js";
import { ask, forDialog } from "../parts/dialogs.js";
import { act, el, toast } from "../parts/dom.js";
import { count } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/** The options of a rerun, for one job or for many. */
export const RERUN_CHOICES = /** @type {const} */ ({
  onlyFailed: [
    "Only the failed items.",
    "The step is a fan-out, whose completed items keep their results. Skipped items run too.",
  ],
  onlyItems: ["Keep the steps of other items.", "Only if no item needs another's result."],
});

/**
 * Opens it, and says how it went.
 * @param {string} id
 * @param {Pick<api.TimelineEntry, "kind" | "name" | "turn"> & {onlyFailed?: true}} step
 * @param {() => unknown} load
 */
export async function rerunFrom(id, { kind, name, turn, onlyFailed }, load) {
  const from = { fromStep: name, fromTurn: turn, onlyFailed };
  // Without an id, the dry run would leave out a job that was rerun before.
  const request = { ids: [id], ...from, rerunId: `page ${Date.now()}` };
  const plain = await dryRun(request);
  // It is refused unless the user ticks the box, and the preview shows what happens then.
  const insisting = plain?.flowJobs ? { ...request, resumeFlow: true } : undefined;
  const answer = insisting ? await dryRun(insisting) : plain;
  if (answer === undefined) return;
  const step = `"${name}"${turn > 1 ? ` #${turn}` : ""}`;
  const effects = answer.preview?.rerun ?? [];
  if (!answer.preview?.total) {
    const why = answer.refusals?.[0].example?.reason ?? "the job is gone";
    const text = `${why[0].toUpperCase()}${why.slice(1)}.`;
    return void await ask(`This job can't be rerun from ${step}`, { text, cancel: null });
  }
  const resume = el("input", { type: "checkbox" });
  const preview = new Preview(insisting ?? request, answer);
  const hasSkipped = effects.some(({ effect }) => effect === "skipped-item");
  const items = hasSkipped ? "failed and skipped items" : "failed items";
  const [title, text, confirm] = !onlyFailed
    ? [
      `Rerun this job from ${step}?`,
      "The results of the steps below are discarded. All others stay." +
      (kind === "call" ? " The child begins anew, and repeats its completed steps." : ""),
      "Rerun the job",
    ]
    : kind === "each"
    ? [
      `Retry the ${items} of ${step}?`,
      "The job then goes on from the fan-out, so what came after it runs again.",
      "Retry the items",
    ]
    : [
      `Retry only ${step}?`,
      "It runs again with its idempotency key, and all other results stay. If the work after its " +
      "error undid an earlier step, rerun the job from that step instead.",
      "Retry the step",
    ];
  const agreed = await ask(title, {
    text,
    fields: [
      preview.node,
      ...name.includes(" [key ") ? [preview.choice("onlyItems")] : [],
      ...insisting ? [resumeChoice(resume)] : [],
    ],
    confirm,
    kind: "danger",
  });
  if (agreed === null) return;
  const rerun = async () => {
    const body = { ...from, ...preview.options, ...(resume.checked && { resumeFlow: true }) };
    const { warnings = [] } = await post(`/job/${part(id)}/retry`, body);
    for (const text of warnings) {
      if (!preview.warnings.includes(text)) toast(`Warning: ${text}`, "bad");
    }
  };
  await act(rerun, `The job runs again from ${step}`, load);
}

/** @param {api.JobRetryAction} request */
function dryRun(request) {
  return forDialog(post("/jobs/retry", { ...request, dryRun: true }));
}

/** What the dry run says, with the options that are ticked. */
class Preview {
  node = el("div", { "aria-live": "polite" });
  /** @type {Pick<api.JobRetryAction, keyof typeof RERUN_CHOICES>} */
  options = {};
  /** @type {readonly string[]} */
  warnings = [];
  #request;

  /**
   * @param {api.JobRetryAction} request
   * @param {Told} told
   */
  constructor(request, told) {
    this.#request = request;
    this.#show(told);
  }

  /** @param {keyof typeof RERUN_CHOICES} option */
  choice(option) {
    const onchange = async () => {
      const options = this.options = { ...this.options, [option]: !this.options[option] };
      const told = await post("/jobs/retry", { ...this.#request, ...options, dryRun: true })
        .catch((error) => ({ warnings: [error.message] }));
      if (options === this.options) this.#show(told);
    };
    const [label, hint] = RERUN_CHOICES[option];
    const box = el("input", { type: "checkbox", onchange });
    return el(
      "p",
      {},
      el("label", { class: "choice" }, box, el("span", {}, el("b", {}, label), ` ${hint}`)),
    );
  }

  /** @param {Told} told */
  #show({ preview, warnings = [] }) {
    this.warnings = warnings;
    this.node.replaceChildren(
      el("ul", { class: "effects" }, (preview?.rerun ?? []).map(effectItem)),
      ...warnings.map((text) => el("p", {}, el("b", {}, "Warning: "), `${text}.`)),
    );
  }
}

/** @typedef {{preview?: {rerun?: readonly api.RerunEffect[]}, warnings?: readonly string[]}} Told */

/** @param {api.RerunEffect} effect */
function effectItem({ name, count: times, description }) {
  const often = times > 1 ? ` (${count(times)} times)` : "";
  return el("li", {}, el("b", { dir: "auto" }, name), `${often} ${description}`);
}

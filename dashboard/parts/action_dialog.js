/**
 * ActionDialog: the dialog of a command on many jobs, from its question to its result.
 * @module
 */
import { modal } from "./dialogs.js";
import { button, el, field, select, show, toast } from "./dom.js";
import { count, many } from "./format.js";

/** @import { ActionReport } from "./action_report.js" */
/** @import { Child } from "./dom.js" */

const SPREADS = [
  ["", "All at once"],
  ["1m", "Spread over 1 minute"],
  ["10m", "Spread over 10 minutes"],
  ["1h", "Spread over 1 hour"],
  ["6h", "Spread over 6 hours"],
];

/** @param {HTMLInputElement} box */
export function descendantsChoice(box) {
  const hint = " Also delete child jobs, undos and submitted jobs, at any depth.";
  return el(
    "label",
    { class: "choice" },
    box,
    el("span", {}, el("b", {}, "With descendants"), hint),
  );
}

export const RESUME_HINT =
  "Only if you have reversed the compensation, or it does no harm. It is not taken back.";

/**
 * @param {HTMLInputElement} box
 * @param {number} jobs how many have such a flow
 */
export function resumeChoice(box, jobs = 1) {
  const label = `Resume ${
    jobs > 1 ? `the flows of ${many(jobs, "job")}` : "the flow"
  } despite a compensation.`;
  const choice = el(
    "label",
    { class: "choice" },
    box,
    el("span", {}, el("b", {}, label), ` ${RESUME_HINT}`),
  );
  return el("p", {}, choice);
}

export class ActionDialog {
  #words;
  #status = el("p", { role: "status" });
  #details = el("div", { class: "action-report" });
  #spread = select(SPREADS, "");
  /** A change answers the question too, so that the jobs are counted again. */
  #descendants = el("input", { type: "checkbox", onchange: () => this.#answer(true) });
  #resume = el("input", { type: "checkbox", onchange: () => this.#answer(true) });
  #flows = el("div", {});
  #away = button("Close", () => this.dialog.close(), { autofocus: true });
  #go;
  /** @type {(isYes: boolean) => void} */
  #answer = () => {};

  /**
   * @param {{verb: string, done: string, kind: string, means: string, which: string | undefined, takenIn: string,
   *   maySpread: boolean, descendants: boolean | undefined}} words `takenIn`: the states of the jobs that take the
   *   command; `descendants`: whether they are included at first, if they can be
   */
  constructor(words) {
    const { verb, kind, which } = this.#words = words;
    this.#go = button(`${verb} them`, () => this.#answer(true), { kind, disabled: true });
    this.#descendants.checked = words.descendants === true;
    /** @type {HTMLDialogElement} */
    this.dialog = modal(
      `${verb} jobs?`,
      which && el("p", { dir: "auto" }, which),
      words.descendants !== undefined && descendantsChoice(this.#descendants),
      this.#flows,
      this.#status,
      this.#details,
      el("div", { class: "row end" }, this.#away, this.#go),
    );
    this.dialog.addEventListener("close", () => this.#answer(false));
  }

  /** The chosen period; empty: none. */
  get spread() {
    return this.#spread.value;
  }

  /** Tells whether the jobs' descendants are included. */
  get descendants() {
    return this.#descendants.checked;
  }

  /** The fields of the request that are ticked. */
  get choices() {
    return {
      ...(this.descendants && { descendants: true }),
      ...(this.#resume.checked && { resumeFlow: true }),
    };
  }

  /** @param {...Child} status */
  say(...status) {
    show(this.#status, ...status);
  }

  /** @param {ActionReport} sum */
  counting({ changed, descendants }) {
    this.#go.disabled = true;
    this.say(`Counting… ${count(changed + descendants)} so far`);
  }

  /**
   * @param {ActionReport} foreseen
   * @param {{isAgain: boolean}} options
   * @returns {Promise<boolean>}
   */
  ask(foreseen, { isAgain }) {
    const { verb, kind, means, takenIn, maySpread } = this.#words;
    const total = foreseen.changed + foreseen.descendants;
    this.#entitle(
      total === 0 ? `Nothing to ${verb.toLowerCase()}` : `${verb} ${foreseen.jobs}?`,
    );
    const none = foreseen.matched === 0 && `None of these jobs is ${takenIn}.`;
    this.say(isAgain && el("b", {}, "More jobs match now. "), total > 0 ? means : none);
    if (foreseen.flowJobs > 0 && !this.#resume.isConnected) {
      show(this.#flows, resumeChoice(this.#resume, foreseen.flowJobs));
    }
    show(this.#details, foreseen.preview(), maySpread && total > 1 && field("Start", this.#spread));
    show(this.#go, `${verb} ${total === 1 ? "it" : "them"}`);
    this.#go.disabled = total === 0;
    if (kind !== "danger" && !foreseen.hasCancelled && foreseen.flowJobs === 0) this.#go.focus();
    return new Promise((resolve) => this.#answer = resolve);
  }

  /**
   * @param {ActionReport} sum
   * @param {ActionReport} foreseen
   */
  progress({ matched, changed, descendants }, foreseen) {
    this.#descendants.disabled = this.#resume.disabled = true;
    this.#go.remove();
    show(this.#details);
    this.#away.textContent = "Stop";
    this.#away.focus();
    this.say(
      el("progress", {
        max: foreseen.matched + foreseen.descendants,
        value: matched + descendants,
        "aria-label": "Done",
      }),
      `${count(changed + descendants)} of ${count(foreseen.changed + foreseen.descendants)}`,
    );
  }

  /**
   * It stays open if something has happened that the dry run didn't foresee, or a rerun has left jobs wrong.
   * @param {ActionReport} report
   * @param {{foreseen: ActionReport, trouble: string}} options
   */
  end(report, { foreseen, trouble }) {
    const { jobs } = report;
    const done = this.spread
      ? `Spread the starts of ${jobs} over ${this.spread}`
      : `${this.#words.done} ${jobs}`;
    if (!this.dialog.open) return toast(`${done}, then stopped. ${trouble}`, "bad");
    const said = report.spared > 0
      ? `${done}; left alone ${many(report.spared, "job")} that arrived or ended meanwhile`
      : done;
    const accepted = foreseen.isRerun ? 0 : foreseen.matched - foreseen.changed;
    if (!trouble && report.matched - report.changed <= accepted) {
      this.dialog.close();
      return toast(said);
    }
    this.#entitle(said);
    this.say(trouble && `Stopped before the end. ${trouble}`);
    show(this.#details, report.refusals("were refused or didn't answer"));
    this.#away.textContent = "Close";
  }

  /** @param {string} text */
  #entitle(text) {
    this.dialog.children[0].textContent = this.dialog.ariaLabel = text;
  }
}

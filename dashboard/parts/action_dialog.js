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

export class ActionDialog {
  #words;
  #status = el("p", { role: "status" });
  #details = el("div", { class: "action-report" });
  #spread = select(SPREADS, "");
  #away = button("Close", () => this.dialog.close(), { autofocus: true });
  #go;
  /** @type {(isYes: boolean) => void} */
  #answer = () => {};

  /**
   * @param {{verb: string, done: string, kind: string, means: string, which: string | undefined, takenIn: string,
   *   maySpread: boolean}} words `takenIn`: the states of the jobs that take the command
   */
  constructor(words) {
    const { verb, kind, which } = this.#words = words;
    this.#go = button(`${verb} them`, () => this.#answer(true), { kind, disabled: true });
    /** @type {HTMLDialogElement} */
    this.dialog = modal(
      `${verb} jobs?`,
      which && el("p", { dir: "auto" }, which),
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

  /** @param {...Child} status */
  say(...status) {
    show(this.#status, ...status);
  }

  /** @param {ActionReport} sum */
  counting({ changed }) {
    this.#go.disabled = true;
    this.say(`Counting… ${count(changed)} so far`);
  }

  /**
   * @param {ActionReport} foreseen
   * @param {{isAgain: boolean}} options
   * @returns {Promise<boolean>}
   */
  ask(foreseen, { isAgain }) {
    const { verb, kind, means, takenIn, maySpread } = this.#words;
    const total = foreseen.changed;
    this.#entitle(
      total === 0 ? `Nothing to ${verb.toLowerCase()}` : `${verb} ${many(total, "job")}?`,
    );
    const none = foreseen.matched === 0 && `None of these jobs is ${takenIn}.`;
    this.say(isAgain && el("b", {}, "More jobs match now. "), total > 0 ? means : none);
    show(this.#details, foreseen.preview(), maySpread && total > 1 && field("Start", this.#spread));
    show(this.#go, `${verb} ${total === 1 ? "it" : "them"}`);
    this.#go.disabled = total === 0;
    if (kind !== "danger" && !foreseen.hasCancelled) this.#go.focus();
    return new Promise((resolve) => this.#answer = resolve);
  }

  /**
   * @param {ActionReport} sum
   * @param {ActionReport} foreseen
   */
  progress({ matched, changed }, foreseen) {
    this.#go.remove();
    show(this.#details);
    this.#away.textContent = "Stop";
    this.#away.focus();
    this.say(
      el("progress", { max: foreseen.matched, value: matched, "aria-label": "Done" }),
      `${count(changed)} of ${count(foreseen.changed)}`,
    );
  }

  /**
   * It stays open if something has happened that the dry run didn't foresee.
   * @param {ActionReport} report
   * @param {{foreseen: ActionReport, trouble: string}} options
   */
  end(report, { foreseen, trouble }) {
    const jobs = many(report.changed, "job");
    const done = this.spread
      ? `Spread the starts of ${jobs} over ${this.spread}`
      : `${this.#words.done} ${jobs}`;
    if (!this.dialog.open) return toast(`${done}, then stopped. ${trouble}`, "bad");
    const said = report.spared > 0
      ? `${done}; left alone ${many(report.spared, "job")} that arrived or ended meanwhile`
      : done;
    if (!trouble && report.matched - report.changed <= foreseen.matched - foreseen.changed) {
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

/**
 * JobActions: a command on many jobs: shows a dry run first, shows how far it is, and tells what came of it.
 *
 * Counting and acting are bounded calls that are repeated; closing the dialog stops both. Jobs that are submitted or
 * end after the count has begun are left alone.
 * @module
 */
import { post } from "../api.js";
import { ActionReport } from "./action_report.js";
import { modal } from "./dialogs.js";
import { button, el, field, select, show, toast } from "./dom.js";
import { count, many } from "./format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {"retry" | "run" | "accept" | "dismiss" | "restore" | "cancel" | "purge"} Command */
/** @typedef {Omit<api.JobAction, "cursor" | "limit" | "all">} Filter */

const SPREADS = [
  ["", "All at once"],
  ["1m", "Spread over 1 minute"],
  ["10m", "Spread over 10 minutes"],
  ["1h", "Spread over 1 hour"],
  ["6h", "Spread over 6 hours"],
];

/**
 * The commands, and the states of the jobs that take them.
 * @type {Record<Command, {verb: string, done: string, states: api.JobStateName[], means: string, kind: string}>}
 */
export const COMMANDS = {
  retry: {
    verb: "Retry",
    done: "Retried",
    states: ["failed", "cancelled"],
    means: "Each runs again, with new attempts.",
    kind: "primary",
  },
  run: {
    verb: "Start",
    done: "Started",
    states: ["retrying"],
    means:
      "Their next attempts don't wait for the end of their backoff. Pauses and limits still apply.",
    kind: "primary",
  },
  accept: {
    verb: "Accept the change for",
    done: "Accepted the change for",
    states: [],
    means:
      "The new code goes on from the stored results. A step that was renamed runs again. This can't be taken back.",
    kind: "danger",
  },
  dismiss: {
    verb: "Dismiss",
    done: "Dismissed",
    states: ["failed"],
    means: "Dismissed jobs leave the inbox. They stay failed, and can be restored or retried.",
    kind: "primary",
  },
  restore: {
    verb: "Restore",
    done: "Restored",
    states: ["failed"],
    means: "Restored jobs are back in the inbox.",
    kind: "primary",
  },
  cancel: {
    verb: "Cancel",
    done: "Cancelled",
    states: ["scheduled", "pending", "running", "retrying"],
    means: "Cancelled jobs don't run; running attempts are stopped.",
    kind: "danger",
  },
  purge: {
    verb: "Delete",
    done: "Deleted",
    states: ["completed", "failed", "cancelled"],
    means: "Their payloads, results and logs are deleted too. This can't be undone.",
    kind: "danger",
  },
};

/**
 * The commands that held jobs take, and what they mean for those.
 * @type {Partial<Record<Command, string>>}
 */
const FOR_HELD = {
  retry: "Each is tried now. If its code still doesn't fit, it stays held.",
  accept: COMMANDS.accept.means,
  cancel: "Their children are cancelled too, and their steps' undos run.",
};

/**
 * Tells whether a held job, or a group of them, takes `command`.
 * @param {Pick<api.Job, "error">} held
 * @param {Command} command
 */
export function heldTakes({ error }, command) {
  return command === "accept" ? error?.details?.change !== undefined : command in FOR_HELD;
}

/**
 * Asks, and applies `command` to the jobs of `filters` that take it.
 * @param {Command} command
 * @param {{filters: Filter[], which?: string, held?: boolean}} jobs `which` says for people what the filters mean;
 *   `held`: all are held jobs
 * @returns {Promise<boolean>} whether anything was tried
 */
export async function actOn(command, { filters, which, held = filters.every(isOfHeld) }) {
  const { verb, kind, states } = COMMANDS[command];
  const means = held && FOR_HELD[command] || COMMANDS[command].means;
  const { promise: agreed, resolve } = Promise.withResolvers();
  const status = el("p", { role: "status" }, "Counting…");
  const details = el("div", { class: "action-report" });
  const spread = select(SPREADS, "");
  const away = button("Close", () => dialog.close(), { autofocus: true });
  const go = button(`${verb} them`, () => resolve(true), { kind, disabled: true });
  const dialog = modal(
    `${verb} jobs?`,
    which && el("p", { dir: "auto" }, which),
    status,
    details,
    el("div", { class: "row end" }, away, go),
  );
  dialog.addEventListener("close", () => resolve(false));
  /** @param {string} text */
  const entitle = (text) => dialog.children[0].textContent = dialog.ariaLabel = text;
  /** @type {Pass} */
  const pass = { command, filters: filters.flatMap((filter) => partsOf(filter, command)), dialog };
  const foreseen = new ActionReport();
  try {
    for await (const answer of answers(pass, { dryRun: true })) {
      foreseen.add(answer);
      show(status, `Counting… ${count(foreseen.changed)} so far`);
    }
    const total = foreseen.changed;
    entitle(total === 0 ? `Nothing to ${verb.toLowerCase()}` : `${verb} ${many(total, "job")}?`);
    const none = `None of these jobs is ${
      held && command in FOR_HELD ? "held" : states.join(" or ")
    }.`;
    show(status, total > 0 ? means : foreseen.matched === 0 && none);
    const maySpread = total > 1 && (command === "retry" || command === "run");
    show(details, foreseen.preview(), maySpread && field("Start", spread));
    if (total === 1) show(go, `${verb} it`);
    go.disabled = total === 0;
    if (kind !== "danger" && !foreseen.hasCancelled) go.focus();
  } catch (error) {
    show(status, `They could not be counted: ${error.message}`);
  }
  if (!await agreed) return false;
  go.remove();
  show(details);
  away.textContent = "Stop";
  away.focus();
  const { report, trouble } = await apply(pass, { foreseen, status, spread: spread.value });
  const said = spread.value
    ? `Spread the starts of ${many(report.changed, "job")} over ${spread.value}`
    : `${COMMANDS[command].done} ${many(report.changed, "job")}`;
  const spared = report.spared > 0
    ? `; left alone ${many(report.spared, "job")} that arrived or ended meanwhile`
    : "";
  const hasNewRefusals = report.matched - report.changed > foreseen.matched - foreseen.changed;
  if (dialog.open && (trouble || hasNewRefusals)) {
    entitle(said + spared);
    show(status, trouble && `Stopped before the end. ${trouble}`);
    show(details, report.refusals("were refused or didn't answer"));
    away.textContent = "Close";
  } else {
    const end = dialog.open ? spared : `, then stopped. ${trouble}`;
    toast(said + end, dialog.open ? "good" : "bad");
    dialog.close();
  }
  return true;
}

/** @param {Filter} filter */
function isOfHeld({ failure }) {
  return failure?.endsWith("~held") === true;
}

/**
 * A filter for each state that takes the command, so that the store passes over all other jobs.
 * @param {Filter} filter
 * @param {Command} command
 * @returns {api.JobAction[]}
 */
function partsOf(filter, command) {
  // Jobs that are not over change their states, and could slip from one part to another.
  if (filter.ids || isOfHeld(filter) || command === "cancel") {
    return [Object.keys(filter).length === 0 ? { all: true } : filter];
  }
  return COMMANDS[command].states.filter((state) => (filter.state ?? state) === state)
    .map((state) => ({ ...filter, state }));
}

/** @typedef {{command: Command, filters: api.JobAction[], dialog: HTMLDialogElement, asOf?: string}} Pass */

/**
 * Goes through the jobs while the dialog is open. The first answer sets `asOf` for all later requests.
 * @param {Pass} pass
 * @param {api.JobRetryAction} terms
 */
async function* answers(pass, terms) {
  const { command, filters, dialog } = pass;
  for (const filter of filters) {
    /** @type {string | null | undefined} */
    let cursor;
    while (cursor !== null && dialog.open) {
      /** @type {api.JobRetryAction} */
      const body = { ...filter, ...terms, asOf: pass.asOf, cursor };
      const answer = await (command === "accept"
        ? post("/jobs/retry", { ...body, acceptChange: true })
        : post(`/jobs/${command}`, body));
      pass.asOf ??= answer.asOf;
      cursor = answer.cursor;
      yield answer;
    }
  }
}

/**
 * @param {Pass} pass
 * @param {{foreseen: ActionReport, status: HTMLElement, spread: string}} options
 */
async function apply(pass, { foreseen, status, spread }) {
  const report = new ActionReport();
  const tell = () =>
    show(
      status,
      el("progress", { max: foreseen.matched, value: report.matched, "aria-label": "Done" }),
      `${count(report.changed)} of ${count(foreseen.changed)}`,
    );
  tell();
  try {
    for await (const answer of answers(pass, spread ? { spread } : {})) {
      report.add(answer);
      tell();
    }
    return { report, trouble: "" };
  } catch (error) {
    return {
      report,
      trouble: `The last request may have changed up to 500 more: ${error.message}`,
    };
  }
}

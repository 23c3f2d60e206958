/**
 * JobActions: a command on many jobs: shows a dry run first, shows how far it is, and tells what came of it.
 *
 * Counting and acting are bounded calls that are repeated; closing the dialog stops both. Jobs that are submitted or
 * end after the count has begun are left alone.
 * @module
 */
import { post } from "../api.js";
import { ActionDialog } from "./action_dialog.js";
import { ActionReport } from "./action_report.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {"retry" | "run" | "accept" | "dismiss" | "restore" | "cancel" | "purge"} Command */
/** @typedef {Omit<api.JobAction, "cursor" | "limit" | "all">} Filter */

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

/** How a retry from a step differs. */
const RERUN = {
  verb: "Rerun",
  done: "Reran",
  means: "The step and what followed it run again. Their old effects are not taken back.",
  takenIn: "in need of it",
  kind: "danger",
};

/**
 * The commands that held jobs take, and what they mean for those.
 * @type {Partial<Record<Command, string>>}
 */
const FOR_HELD = {
  retry: "Each is tried now. If that doesn't succeed, it is held again.",
  accept: COMMANDS.accept.means,
  cancel: "Their children are cancelled too, and their steps' undos run.",
};

/** @type {Map<string, string | undefined>} the `asOf` of commands that an error has stopped, for their next try */
const interrupted = new Map();
const GOES_ON =
  "This goes on with your earlier try, and leaves out the jobs that have arrived or ended since.";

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
 * @param {{filters: Filter[], which?: string, held?: boolean, descendants?: boolean, rerun?: api.JobRetryAction}} jobs
 *   `which` says for people what the filters mean; `held`: all are held jobs; `descendants`: a purge begins with them
 *   included; `rerun`: the step of a retry, and its period
 * @returns {Promise<boolean>} whether anything was tried
 */
export async function actOn(
  command,
  { filters, which, held = filters.every(isOfHeld), descendants = false, rerun },
) {
  const name = JSON.stringify([command, filters, rerun]);
  const asOf = interrupted.get(name);
  interrupted.delete(name);
  const view = new ActionDialog({
    ...COMMANDS[command],
    which: asOf === undefined ? which : `${which ?? ""} ${GOES_ON}`,
    means: held && FOR_HELD[command] || COMMANDS[command].means,
    takenIn: held && command in FOR_HELD ? "held" : COMMANDS[command].states.join(" or "),
    maySpread: command === "retry" || command === "run",
    descendants: command === "purge" ? descendants : undefined,
    ...(rerun && RERUN),
  });
  const { dialog } = view;
  /** @type {Pass} */
  const pass = { command, filters: [], dialog, asOf };
  /** @type {ActionReport | undefined} */
  let agreed;
  try {
    // `asOf` fixes the finished jobs, but unfinished ones may come to match during the question.
    do {
      const counted = view.choices;
      const isCurrent = () => JSON.stringify(view.choices) === JSON.stringify(counted);
      pass.filters = filters.flatMap((filter) =>
        rerun || view.descendants ? [whole(filter)] : partsOf(filter, command)
      ).map((part) => ({ ...part, ...rerun, ...counted }));
      const foreseen = await goThrough(pass, { dryRun: true }, (sum) => view.counting(sum));
      if (!dialog.open) return false;
      if (!isCurrent()) continue;
      if (agreed && foreseen.changed <= agreed.changed) break;
      if (!await view.ask(foreseen, { isAgain: agreed !== undefined })) return false;
      if (isCurrent()) agreed = foreseen;
    } while (agreed === undefined || command === "cancel" || command === "accept");
  } catch (error) {
    if (asOf !== undefined) interrupted.set(name, asOf);
    view.say(`They could not be counted: ${error.message}`);
    return false;
  }
  const [foreseen, { spread }] = [agreed, view];
  let report = new ActionReport();
  const trouble = await goThrough(
    pass,
    spread ? { spread } : {},
    (sum) => view.progress(report = sum, foreseen),
  )
    .then(
      () => "",
      (error) =>
        `The last request may have changed ${
          view.descendants ? "" : "up to 500 "
        }more: ${error.message}`,
    );
  if (trouble) interrupted.set(name, pass.asOf);
  view.end(report, { foreseen, trouble });
  return true;
}

/** @param {Filter} filter */
function isOfHeld({ failure }) {
  return failure?.endsWith("~held") === true;
}

/**
 * @param {Filter} filter
 * @returns {api.JobAction}
 */
function whole(filter) {
  return Object.keys(filter).length === 0 ? { all: true } : filter;
}

/**
 * A filter for each state that takes the command, so that the store passes over all other jobs.
 * @param {Filter} filter
 * @param {Command} command
 * @returns {api.JobAction[]}
 */
function partsOf(filter, command) {
  // Jobs that are not over change their states, and could slip from one part to another.
  const isAnyRetry = command === "run" && filter.state === undefined;
  if (filter.ids || isOfHeld(filter) || command === "cancel" || isAnyRetry) {
    return [whole(filter)];
  }
  return COMMANDS[command].states.filter((state) => (filter.state ?? state) === state)
    .map((state) => ({ ...filter, state }));
}

/** @typedef {{command: Command, filters: api.JobPurgeAction[], dialog: HTMLDialogElement, asOf?: string}} Pass */

/**
 * Goes through the jobs while the dialog is open. The first answer sets `asOf` for all later requests.
 * @param {Pass} pass
 * @param {api.JobRetryAction} terms
 * @param {(sum: ActionReport) => void} tell
 */
async function goThrough(pass, terms, tell) {
  const report = new ActionReport();
  tell(report);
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
      report.add(answer);
      tell(report);
    }
  }
  return report;
}

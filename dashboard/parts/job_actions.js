/**
 * JobActions: a command on many jobs: says how many first, shows how far it is, and tells what came of it.
 *
 * Counting and acting are bounded calls that are repeated; closing the dialog stops both. Jobs that are submitted after
 * the count are spared, and no filter is applied to more jobs than it had.
 * @module
 */
import { get, post } from "../api.js";
import { modal } from "./dialogs.js";
import { button, el, show, toast } from "./dom.js";
import { count, many } from "./format.js";

/** @import * as api from "../api_types.ts" */

/** @typedef {"retry" | "accept" | "dismiss" | "restore" | "cancel" | "purge"} Command */
/** @typedef {Omit<api.JobAction, "cursor" | "limit" | "all">} Filter */

/** Jobs of one request. */
const STEP = 500;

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
  const away = button("Close", () => dialog.close(), { autofocus: true });
  const go = button(`${verb} them`, () => resolve(true), { kind, disabled: true });
  const dialog = modal(
    `${verb} jobs?`,
    which && el("p", { dir: "auto" }, which),
    status,
    el("div", { class: "row end" }, away, go),
  );
  dialog.addEventListener("close", () => resolve(false));
  const parts = filters.flatMap((filter) =>
    isOfHeld(filter) && command in FOR_HELD ? [filter] : byState(filter, states)
  )
    .map((filter) => ({ filter, left: 0 }));
  /** @type {string | undefined} */
  let at;
  let total = 0;
  try {
    /**
     * @param {Filter & {cursor?: string}} query
     * @returns {Promise<{total: number, cursor: string | null, at?: string}>}
     */
    const counts = async (query) =>
      query.ids ? { total: query.ids.length, cursor: null } : await get("/jobs/matches", query);
    for (const part of parts) {
      for await (const answer of pages(part.filter, counts, dialog)) {
        at ??= answer.at;
        part.left += answer.total;
        show(status, `Counting… ${count(total += answer.total)} so far`);
      }
    }
    dialog.children[0].textContent = dialog.ariaLabel = total === 0
      ? `Nothing to ${verb.toLowerCase()}`
      : `${verb} ${many(total, "job")}?`;
    show(
      status,
      total === 0
        ? `None of these jobs is ${held && command in FOR_HELD ? "held" : states.join(" or ")}.`
        : means,
    );
    if (total === 1) show(go, `${verb} it`);
    go.disabled = total === 0;
    if (kind !== "danger") go.focus();
  } catch (error) {
    show(status, `They could not be counted: ${error.message}`);
  }
  if (!await agreed) return false;
  go.remove();
  away.textContent = "Stop";
  away.focus();
  // Jobs that are not over change their states, and could slip from one part to another.
  const agreedTo = command === "cancel" && !held
    ? filters.map((filter) => ({ filter, left: total }))
    : parts;
  await apply(command, { parts: agreedTo, total, at, status, dialog });
  return true;
}

/** @param {Filter} filter */
function isOfHeld({ failure }) {
  return failure?.endsWith("~held") === true;
}

/**
 * A filter for each state, so that the store passes over all other jobs.
 * @param {Filter} filter
 * @param {api.JobStateName[]} states
 */
function byState(filter, states) {
  if (filter.ids) return [filter];
  return states.filter((state) => (filter.state ?? state) === state).map((state) => ({
    ...filter,
    state,
  }));
}

/**
 * @template {{cursor: string | null}} Answer
 * @param {Filter} filter
 * @param {(query: Filter & {cursor?: string}) => Promise<Answer>} ask
 * @param {HTMLDialogElement} dialog
 */
async function* pages(filter, ask, dialog) {
  /** @type {string | null | undefined} */
  let cursor;
  while (cursor !== null && dialog.open) {
    const answer = await ask({ ...filter, cursor });
    cursor = answer.cursor;
    yield answer;
  }
}

/**
 * Applies the command to the `left` jobs that `filter` had at the time `at`; yields how many each request changed.
 * @param {Command} command
 * @param {{filter: Filter, left: number, at: string | undefined}} part
 * @param {HTMLDialogElement} dialog
 */
async function* steps(command, { filter, left, at }, dialog) {
  // Without a state, jobs that are over match too, and would use up the limit.
  const bounds = () =>
    filter.ids
      ? {}
      : { to: at, limit: filter.state || isOfHeld(filter) ? Math.min(left, STEP) : STEP };
  /** @param {api.JobAction} body */
  const ask = (body) =>
    command === "accept"
      ? post("/jobs/retry", { ...body, ...bounds(), acceptChange: true })
      : post(`/jobs/${command}`, { ...body, ...bounds() });
  for await (const { done } of pages(filter, ask, dialog)) {
    yield done;
    if ((left -= done) <= 0) return;
  }
}

/**
 * @param {Command} command
 * @param {{parts: {filter: Filter, left: number}[], total: number, at: string | undefined, status: HTMLElement, dialog: HTMLDialogElement}} options
 */
async function apply(command, { parts, total, at, status, dialog }) {
  let [done, trouble] = [0, ""];
  const tell = () =>
    show(
      status,
      el("progress", { max: total, value: done, "aria-label": "Done" }),
      `${count(done)} of ${count(total)}`,
    );
  tell();
  try {
    for (const part of parts.filter(({ left }) => left > 0)) {
      for await (const more of steps(command, { ...part, at }, dialog)) {
        done += more;
        tell();
      }
    }
    if (!dialog.open) trouble = ", then stopped";
    else if (done < total) {
      trouble = `; ${count(total - done)} had changed in the meantime or did not respond`;
    }
  } catch (error) {
    trouble = `, then: ${error.message}`;
  }
  dialog.close();
  toast(
    `${COMMANDS[command].done} ${many(done, "job")}${trouble}`,
    trouble === "" ? "good" : "bad",
  );
}

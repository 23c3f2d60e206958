/**
 * Items: a job's attempts, steps, waits, undos, submitted jobs and unread signals, in one form for the rows of its
 * timeline.
 * @module
 */
import { get, part } from "../api.js";
import { code } from "../browse/code.js";
import { rerunFrom } from "../forms/rerun.js";
import { firstChars } from "../parts/cut.js";
import { act, button, el, facts, link, show } from "../parts/dom.js";
import { clock, count, fullMoment, many } from "../parts/format.js";
import { hiddenValue } from "../parts/hidden_values.js";
import { retry } from "../parts/job_commands.js";
import { errorText } from "../parts/job_error.js";
import { childLinks, progressText, waitText } from "../parts/job_waits.js";
import { shortWorkerId } from "../parts/worker_failures.js";
import { areValuesHidden } from "../settings.js";
import { endOf, includesWait, msOf, restartBefore } from "./idle.js";
import { idleItems } from "./idle_items.js";

/** @import * as api from "../api_types.ts" */
/** @import { Child } from "../parts/dom.js" */
/** @import { Group } from "./job_pages.js" */

/** @typedef {"working" | "waiting" | "unknown"} Activity */
/** @typedef {{activity: Activity, fromMs: number, toMs: number | null}} Part */
/** @typedef {{jobId: string, isAwaited: boolean, recorded?: string} | Group} Below */

/**
 * @typedef {object} Item
 * @property {string} id stays the same while the item changes
 * @property {unknown} source all that its row shows
 * @property {string} kind
 * @property {string} name
 * @property {string} state empty: it has none
 * @property {Activity} activity the pattern of its bar
 * @property {Part[]} [parts] of its bar, with other patterns
 * @property {Below} [below] the jobs to whose rows it opens
 * @property {string} brief shown after the name, as far as there is room
 * @property {number | null} fromMs null: not known, or not begun
 * @property {number | null} toMs null: not known, or not ended
 * @property {boolean} isOpen it lasts until now
 * @property {() => Child} note always shown below it
 * @property {() => Child} more shown on request
 * @property {() => Child} [commands] links and buttons, also shown on request
 */

const KINDS = {
  step: "Step",
  sleep: "Sleep",
  signal: "Signal",
  call: "Child",
  each: "Children",
  undo: "Undo",
};
/**
 * Interruptions that the handler asked for, by the name of their error.
 * @type {Map<string | undefined, string>}
 */
const PAUSES = new Map([["Postponed", "postponed"], ["Waiting", "waiting"], [
  "Continued",
  "continued",
]]);
/** The steps that libraries store for themselves. */
const MARKER = /^(patched|submitted before checkpoint) \[key /;
/** A child may get its time from another node than its parent did. */
export const CLOCKS_APART_MS = 60_000;
const BRIEF_CHARS = 120;
const ERROR_CHARS = 1_000;

/**
 * The entries in their order, with each attempt before the first one that ended after it, and each idle time
 * before the first row that began after it.
 * @param {api.Job} job
 * @param {api.JobTimeline} timeline
 * @param {Pick<Context, "signal" | "reload">} page
 * @returns {Item[]}
 */
export function itemsOf(job, timeline, { signal, reload }) {
  const { entries, signals } = timeline;
  const attempts = attemptItems(job, entries);
  const items = entries.flatMap((entry) => {
    const mayBeRestarted = restartBefore(entry, job, timeline) !== null;
    const item = entryItem(entry, { job, entries, signal, reload }, { mayBeRestarted });
    // Open waits come before the attempt under way, and undos after the last one.
    const byMs = item.toMs ?? (entry.kind === "undo" ? Infinity : item.fromMs ?? -Infinity);
    const earlier = attempts.filter(({ toMs }) => (toMs ?? Infinity) < byMs).length;
    return [...attempts.splice(0, earlier), item];
  });
  const idle = idleItems(job, timeline);
  const all = [...items, ...attempts].flatMap((item) => {
    const byMs = item.fromMs ?? item.toMs ?? Infinity;
    const later = idle.findIndex(({ fromMs }) => (fromMs ?? 0) >= byMs);
    return [...idle.splice(0, later === -1 ? idle.length : later), item];
  });
  return [...all, ...idle, ...submittedItems(job), ...signals.map(unreadItem)];
}

/**
 * What a reader must know about the rows of this timeline; empty if there is nothing.
 * @param {api.JobTimeline} timeline
 */
export function remarksOn({ entries, run, rerun }) {
  return [
    rerun ? `The job was rerun from the step "${rerun.step}" at ${clock(rerun.at)}.` : run > 1 &&
      `This is run ${count(run)} of the job; the steps of earlier runs are not kept.`,
    entries.some(({ kind, startedAt }) => kind === "step" && startedAt === null) &&
    "Steps that an older version has run have only an end time: + is the time since the end of the row before.",
  ].filter(Boolean).join(" ");
}

/**
 * @param {api.Job} job
 * @returns {Item[]}
 */
function submittedItems({ id, submitted }) {
  if (submitted.length === 0) return [];
  return [{
    id: "submitted",
    source: submitted,
    kind: "Submitted",
    name: many(submitted.length, "job"),
    state: "",
    activity: "unknown",
    brief: "",
    fromMs: null,
    toMs: null,
    isOpen: false,
    below: { submitted, by: id },
    note: () => null,
    more: () => null,
  }];
}

/**
 * @param {api.Job} job
 * @param {readonly api.TimelineEntry[]} entries
 * @returns {Item[]}
 */
function attemptItems(
  { attempts, state, attempt, node, worker, startedAt, valuesHidden },
  entries,
) {
  const hasWaits = entries.some(({ kind }) => !["step", "undo"].includes(kind));
  const running = state === "running" && startedAt !== null
    ? [{
      number: attempt,
      node,
      worker,
      outcome: "running",
      error: null,
      startedAt,
      finishedAt: null,
    }]
    : [];
  return [...attempts, ...running].map((one) => {
    const { number, outcome, node, worker, error, startedAt, finishedAt } = one;
    const pause = outcome === "interrupted" && PAUSES.get(error?.name);
    const activity = includesWait(one, entries) ? "unknown" : activityOf(one);
    return {
      id: `attempt ${number} ${startedAt}`,
      source: [one, hasWaits, activity],
      kind: "Attempt",
      name: hasWaits ? `${number}, last replay` : String(number),
      state: pause || outcome,
      activity,
      brief: worker ? `on worker ${shortWorkerId(worker)}` : `on node ${node ?? "–"}`,
      fromMs: msOf(startedAt),
      toMs: msOf(finishedAt),
      isOpen: finishedAt === null,
      note: () => error && (pause ? !valuesHidden && shortError(error) : errorLine(error)),
      more: () => times(startedAt, finishedAt),
    };
    // The wait has a row of its own.
  }).filter(({ state }) => !(hasWaits && state === "waiting"));
}

/**
 * A lost attempt ends when its loss is noticed, so it isn't known how long it has worked.
 * @param {{outcome: string}} attempt
 * @returns {"unknown" | "working"}
 */
export function activityOf({ outcome }) {
  return outcome === "lost" ? "unknown" : "working";
}

/**
 * @typedef {{job: api.Job, entries: readonly api.TimelineEntry[], signal: AbortSignal,
 *   reload: () => unknown}} Context
 */

/**
 * @param {api.TimelineEntry} entry
 * @param {Context} context
 * @param {{mayBeRestarted: boolean}} fanOut
 * @returns {Item}
 */
function entryItem(entry, context, { mayBeRestarted }) {
  const { kind, name, turn, state, startedAt, endedAt, childId, children, error, result } = entry;
  const isOpen = startedAt !== null && ["waiting", "running"].includes(state);
  const opener = () =>
    childId !== null &&
    link(`/jobs/${part(childId)}`, kind === "undo" ? "Open the undo's job" : "Open the child");
  const givesResult = state === "completed" && ["step", "signal", "call"].includes(kind);
  const hasResult = givesResult && !context.job.valuesHidden;
  const isFailed = state === "failed";
  // Only the wait is abandoned: its children may go on.
  const isLeft = state === "abandoned" && ["call", "each"].includes(kind);
  // As for a child, only the undo's own job tells whether it has started.
  const isUndoing = kind === "undo" && state === "running";
  return {
    id: `${kind} ${turn} ${entry.try} ${name}`,
    source: [entry, mayBeRestarted],
    kind: KINDS[kind],
    name: name + (turn > 1 ? ` #${turn}` : "") + (entry.try > 1 ? `, try ${entry.try}` : ""),
    state: isLeft ? "not awaited" : isUndoing ? "waiting" : state,
    activity: kind === "step" ? "working" : "waiting",
    brief: hasResult ? briefOf(result) : "",
    fromMs: msOf(startedAt),
    toMs: endOf(entry),
    isOpen,
    below: belowOf(entry, context.job),
    note() {
      if (isFailed) return [error && errorLine(error), " ", opener()];
      if (children !== null) {
        return [
          isLeft && "As last recorded: ",
          progressText(children),
          childLinks(children),
          mayBeRestarted &&
          el("p", {}, "This is the time since its latest start. It leaves out any earlier try."),
          entry.state === "completed" && children.failed > 0 && repairButton(entry, context),
        ];
      }
      return isOpen && ["sleep", "signal"].includes(kind) && waitText(entry);
    },
    more: () => [
      times(startedAt, endedAt),
      hasResult && resultOf(entry, context),
      givesResult && context.job.valuesHidden && hiddenValue("The result is"),
    ],
    commands: () => [
      !isFailed && opener(),
      isFailed && kind === "call" && context.job.state === "failed" && childId !== null &&
      !mayNeedRepair(entry, context) && retryButton(childId, context),
      isFailed && isRerunStart(entry, context) && mayNeedRepair(entry, context) &&
      repairButton(entry, context),
      !isOpen && isRerunStart(entry, context) && rerunButton(entry, context),
    ],
  };
}

/**
 * @param {api.TimelineEntry} entry
 * @param {api.Job} job
 * @returns {Below | undefined}
 */
function belowOf({ childId, children, state }, { createdAt }) {
  if (childId !== null) {
    const isAwaited = ["waiting", "running"].includes(state);
    return { jobId: childId, isAwaited, ...!isAwaited && { recorded: state } };
  }
  // Not the entry's start: a fan-out that was begun again keeps its older children.
  const since = new Date(Date.parse(createdAt) - CLOCKS_APART_MS).toISOString();
  return children?.idPrefix ? { fanOut: children, since } : undefined;
}

/**
 * @param {api.TimelineEntry} entry
 * @param {Context} context
 */
function repairButton({ kind, name, turn, children }, { job: { id }, reload }) {
  const repair = () => rerunFrom(id, { kind, name, turn, onlyFailed: true }, reload);
  const items = children?.skipped ? "failed and skipped items" : "failed items";
  const label = kind === "each" ? `Retry the ${items}…` : "Retry only this step…";
  return el("p", {}, button(label, repair, { needs: "write" }));
}

/**
 * @param {string} id of a child
 * @param {Context} context
 */
function retryButton(id, { reload }) {
  const work = () => act(() => retry({ id }), "The child will run again", reload);
  return el(
    "p",
    {},
    button("Retry the child", work, { kind: "primary", needs: "write" }),
    " It keeps its completed steps, and the jobs that failed for it go on.",
  );
}

/**
 * Tells whether other work came after its last failure, so that the job's plain retry may be refused.
 * @param {api.TimelineEntry} entry
 * @param {Context} context
 */
function mayNeedRepair(entry, { job, entries }) {
  if (!job.heldSince && !["failed", "cancelled"].includes(job.state)) return false;
  const later = entries.slice(entries.indexOf(entry) + 1)
    .filter(({ kind }) => ["step", "call", "each"].includes(kind));
  return later.length > 0 &&
    !later.some(({ name, turn }) => name === entry.name && turn === entry.turn);
}

/**
 * A name means a child only if no step has it.
 * @param {api.TimelineEntry} entry
 * @param {Context} context
 */
function isRerunStart({ kind, name }, { entries }) {
  if (kind === "step") return !MARKER.test(name);
  return ["call", "each"].includes(kind) &&
    !entries.some((one) =>
      one.kind === "step" && (one.name === name || one.name.startsWith(`${name} [key `))
    );
}

/**
 * @param {api.TimelineEntry} step
 * @param {Context} context
 */
function rerunButton(step, { job: { id }, reload }) {
  return el(
    "p",
    {},
    button("Rerun from this step…", () => rerunFrom(id, step, reload), { needs: "write" }),
  );
}

/**
 * @param {api.JobTimeline["signals"][number]} unread
 * @param {number} at
 * @returns {Item}
 */
function unreadItem(unread, at) {
  const { key, body, receivedAt } = unread;
  const name = key === undefined ? unread.name : `${unread.name} [key ${key}]`;
  return {
    id: `unread ${at}`,
    source: unread,
    kind: "Signal",
    name,
    state: "unread",
    activity: "waiting",
    brief: areValuesHidden() ? "" : briefOf(body),
    fromMs: msOf(receivedAt),
    toMs: null,
    isOpen: false,
    note: () => null,
    more: () => [
      facts([["Received", fullMoment(receivedAt)]]),
      areValuesHidden() ? hiddenValue("The body is") : code(body, `Body of ${name}`),
    ],
  };
}

/**
 * @param {api.TimelineEntry} entry
 * @param {Context} context
 */
function resultOf(entry, { job: { id }, entries, signal }) {
  const { kind, name } = entry;
  const label = `Result of ${name}`;
  if (!entry.resultOmitted) return code(entry.result, label);
  if (kind !== "step") return el("p", {}, "The result is too long to show here.");
  const nth = entries.slice(0, entries.indexOf(entry))
    .filter((one) => one.kind === kind && one.name === name && one.state === "completed").length;
  const read = async () => {
    // Only the first page of the job's steps is read.
    const { steps } = await get(`/job/${part(id)}/steps`, {}, signal).catch(() => ({ steps: [] }));
    const step = steps.filter((one) => one.name === name)[nth];
    if (step) show(place, code(step.result, label));
    else show(place, el("p", {}, `To read this result, run: orrery steps ${id}`));
  };
  const place = el("div", {}, button("Show the long result", read));
  return place;
}

/**
 * @param {string | null} startedAt
 * @param {string | null} endedAt
 */
function times(startedAt, endedAt) {
  return facts([
    ["Began", startedAt && fullMoment(startedAt)],
    ["Ended", endedAt && fullMoment(endedAt)],
  ]);
}

/** @param {{name: string, message: string}} error */
export function errorLine(error) {
  return el("span", { class: "err" }, shortError(error));
}

/** @param {{name: string, message: string}} error */
function shortError(error) {
  return firstChars(error.message === "" ? error.name : errorText(error), ERROR_CHARS);
}

/** @param {unknown} value */
function briefOf(value) {
  return value === null || value === undefined
    ? ""
    : firstChars(JSON.stringify(value), BRIEF_CHARS);
}

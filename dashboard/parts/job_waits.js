/**
 * JobWaits: what a job waits for, how its undos went, and the dialog that signals it.
 * @module
 */
import { call, part } from "../api.js";
import { jsonField, textField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { areValuesHidden } from "../settings.js";
import { badge, el, link, toast } from "./dom.js";
import { clock, count, LOCAL_ZONE } from "./format.js";

/** @import * as api from "../api_types.ts" */
/** @import { Child } from "./dom.js" */

/** Waits and failed undos that get a sentence each; the timeline has all. */
const NOTES_MAX = 5;
/** What the name of a step's backoff ends with. */
const BACKOFF = " (retry)";

/**
 * Tells a job whose handler waits from one that is merely scheduled.
 * @param {Pick<api.Job, "state" | "waitingFor">} job
 */
export function isWaiting({ state, waitingFor }) {
  return state === "scheduled" && waitingFor.length > 0;
}

/**
 * The state as pages name it.
 * @param {Pick<api.Job, "state" | "waitingFor" | "heldSince">} job
 */
export function stateOf(job) {
  return job.heldSince ? "held" : isWaiting(job) ? "waiting" : job.state;
}

/** @param {Pick<api.Job, "state" | "waitingFor" | "heldSince">} job */
export function stateBadge(job) {
  return job.heldSince ? heldBadge() : badge(stateOf(job));
}

export function heldBadge() {
  return badge("held", "retrying");
}

/**
 * Tells whether a held job, or a group of them, is held instead of failed, and not for a mismatch of its code.
 * @param {Pick<api.Job, "error">} held
 */
export function isExhausted({ error }) {
  return error?.name !== "ReplayMismatchError";
}

/**
 * What it means that a job, or a group of them, is held.
 * @param {Pick<api.Job, "error">} held
 */
export function heldNote(held) {
  const why = isExhausted(held)
    ? "it would have failed, and waits for you to retry, complete or cancel it. Its undos, its " +
      "parent and its keys wait too. Check first whether its last attempt took effect."
    : "the handler's code doesn't fit the stored history. Nothing was undone, and signals are kept. " +
      "A held job goes on by itself within 5 minutes of a rollback or a fix.";
  return el("p", { class: "note" }, el("b", {}, "Held: "), why);
}

/**
 * Null while it waits without a time limit: its `runAt` is then the time at which it last ran.
 * @param {api.Job} job
 */
export function dueAt(job) {
  if (job.heldSince && isExhausted(job) || job.waiting?.reason === "held-child") return null;
  return job.upfront?.waiting || isWaiting(job) && job.runAt === job.startedAt ? null : job.runAt;
}

/**
 * A value of the filter `waitingFor` in words: `signal:approval` is "signal approval".
 * @param {string} term
 */
export function termLabel(term) {
  if (term === "sleep:sleep") return "unnamed sleep";
  return term.includes(":") ? term.replace(":", " ") : `any ${term}`;
}

/**
 * What a list says of a job that waits or whose undo has failed; null for others.
 * @param {api.Job} job
 */
export function waitSummary(job) {
  if (job.undos.some(({ state }) => state === "failed")) return "An undo has failed";
  if (job.upfront?.waiting) return "Waits for other jobs of its flow";
  // Lists show the error of a step that waits for its next try, as they do a retrying job's.
  if (!isWaiting(job) || job.retryingGroup) return null;
  const words = job.waitingFor.map(({ kind, name, signal }) => {
    if (kind === "sleep") return name === "sleep" ? "a sleep" : `sleep ${name}`;
    return `${{ signal: "signal", call: "child", each: "children" }[kind]} ${signal ?? name}`;
  });
  return `Waits for ${[...new Set(words)].join(", ")}`;
}

/**
 * How many of a job's undos have not ended.
 * @param {api.Job} job
 */
export function undosLeft({ undos }) {
  return undos.filter(({ state }) => state === "ready" || state === "running").length;
}

/**
 * A sentence for each undo that has failed, and one about those that are still to come.
 * @param {api.Job} job
 */
export function undoNotes(job) {
  const { undos } = job;
  const failed = undos.filter(({ state }) => state === "failed");
  const left = undosLeft(job);
  const others = failed.length - NOTES_MAX;
  return [
    failed.slice(0, NOTES_MAX).map(({ name, jobId }) =>
      el(
        "p",
        { class: "note bad" },
        el("b", {}, `The step "${name}" could not be undone. `),
        jobId !== null && link(`/jobs/${part(jobId)}`, "Open the undo's job"),
      )
    ),
    others > 0 && el("p", { class: "note bad" }, `More undos have failed: ${count(others)}.`),
    left > 0 &&
    el(
      "p",
      { class: "note running" },
      `Its steps are being undone: ${count(left)} of ${count(undos.length)} to go.`,
    ),
  ];
}

/**
 * What the job's handler awaits, a sentence for each of the first waits.
 * @param {api.Job} job
 */
export function waitNotes({ waitingFor }) {
  return waitingFor.slice(0, NOTES_MAX).map((wait) =>
    el("p", { class: "note waiting" }, waitText(wait))
  );
}

/**
 * Asks for a signal, and sends it. The name and the key are those of the first signal that the job waits for.
 * @param {api.Job} job
 * @param {() => unknown} load
 */
export async function sendSignal({ id, waitingFor }, load) {
  const awaited = waitingFor.flatMap(({ signal }) => signal ?? []);
  const keys = waitingFor.filter(({ signal }) => signal !== null).map(({ name }) => keyOf(name));
  const nameField = textField("Signal", "name", { required: true, suggest: awaited });
  const keyField = textField("Key", "key", {
    hint: "Only the wait with this key takes the signal.",
    suggest: keys.flatMap((key) => key ?? []),
  });
  const [nameInput, keyInput] = [nameField, keyField].map((field) =>
    field.getElementsByTagName("input")[0]
  );
  // No wait would take another signal with this one's key.
  nameInput.addEventListener(
    "input",
    () => keyInput.value = keys[awaited.indexOf(nameInput.value)] ?? "",
  );
  const sent = await formDialog("Send a signal", {
    text: "The job keeps the signal until its handler waits for one of this name.",
    fields: [
      nameField,
      keyField,
      jsonField("Body", "payload", { hint: "Any JSON. The handler's waitFor returns it." }),
    ],
    value: { name: awaited[0], key: keys[0] },
    confirm: "Send",
    submit: ({ name, key, payload }) =>
      call("POST", `/job/${part(id)}/signal/${part(String(name))}`, {
        query: { key: String(key ?? "") },
        body: payload ?? null,
      }),
  });
  if (sent === null) return;
  toast("The signal was sent");
  for (const text of sent.warnings ?? []) toast(`Warning: ${text}`, "bad");
  await load();
}

/**
 * @param {Omit<api.OpenWait, "kind" | "startedAt">} wait
 * @returns {Child[]}
 */
export function waitText({ name, until, signal, childId, children }) {
  if (children !== null) {
    return [`Waiting for the children "${name}": `, progressText(children), childLinks(children)];
  }
  if (childId !== null) {
    const child = link(`/jobs/${part(childId)}`, "Open the child");
    return [`Waiting for the child "${name}". `, child];
  }
  const end = until === null ? "" : ` until ${clock(until)} ${LOCAL_ZONE}`;
  if (signal === null && name.endsWith(BACKOFF)) {
    return [`The step "${name.slice(0, -BACKOFF.length)}" waits for its next try${end}`];
  }
  if (signal === null) return [`Sleeping${end}`];
  const key = keyOf(name);
  return [`Waiting for the signal "${signal}"${key ? ` with the key "${key}"` : ""}${end}`];
}

/** @param {string} name The stored name of a wait, such as `approval [key 7]`. */
function keyOf(name) {
  return / \[key (.*)\]$/s.exec(name)?.[1];
}

/**
 * Links to a fan-out's children.
 * @param {api.FanOutProgress} children
 * @returns {Child}
 */
export function childLinks({ idPrefix, total, failed }) {
  const first = link(`/jobs/${part(`${idPrefix}0`)}`, "Open the first child");
  // The lists are searches. Without them, the fan-out's row in the timeline still opens to its children.
  if (areValuesHidden()) return total > 0 && [first, " "];
  // A search finds only whole words of an id, so it must not end with the prefix's dash.
  const list = `/jobs?${new URLSearchParams({ search: idPrefix.slice(0, -1) })}`;
  return [
    total > 0 &&
    [first, " · ", link(list, "List all")],
    failed > 0 && [" · ", link(`${list}&state=failed`, "List the failed ones"), " "],
  ];
}

/** @param {api.FanOutProgress} children */
export function progressText({ total, completed, failed, skipped, active }) {
  const counts = `${count(completed)} of ${count(total)} completed, ${count(failed)} failed` +
    (failed > 0 ? " or cancelled" : "") +
    (skipped ? `, ${count(skipped)} skipped after too many failures` : "");
  return active === 0 ? `${counts}. ` : `${counts}, ${count(active)} unfinished. `;
}

/**
 * JobCommands: what can be done with one job, as buttons.
 * @module
 */
import { call, get, part, post } from "../api.js";
import { fieldRow, momentField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { loadNames, optionFields, queueField } from "../forms/job_fields.js";
import { completeByHand } from "../forms/complete.js";
import { editAndRunAgain } from "../forms/run_again.js";
import { payloadField } from "../forms/payload_field.js";
import { descendantsChoice } from "./action_dialog.js";
import { ActionReport } from "./action_report.js";
import { ask, forDialog } from "./dialogs.js";
import { act, button, editorLink, el, toast } from "./dom.js";
import { many } from "./format.js";
import { actOn, COMMANDS, heldTakes } from "./job_actions.js";
import { isExhausted, sendSignal } from "./job_waits.js";

/** @import * as api from "../api_types.ts" */

/** @type {api.JobStateName[]} */
const WAITING = ["scheduled", "pending", "retrying"];
/**
 * What can be changed, and what an empty field means.
 * @type {Partial<Record<keyof api.Job & keyof api.JobUpdate, unknown>>}
 */
const EMPTY = {
  runAt: undefined,
  retry: undefined,
  queue: "default",
  payload: null,
  priority: 0,
  timeout: null,
  concurrencyKey: null,
  tags: [],
};
/** @type {api.JobStateName[]} */
const FINISHED = ["completed", "failed", "cancelled"];
const OPEN_LIST =
  "The payload can't be edited while its list is open, because items that arrive meanwhile would " +
  'be lost. To edit it, cancel the job and use "Edit and retry". Changing anything but its ' +
  "due time closes the list.";

/**
 * The buttons that the job's state allows.
 * @param {api.Job} job
 * @param {() => unknown} load
 */
export function jobCommands(job, load) {
  const path = /** @type {const} */ (`/job/${part(job.id)}`);
  /**
   * @param {api.JobStateName[]} states
   * @param {string} label
   * @param {() => unknown} work
   * @param {string} [kind]
   */
  const on = (states, label, work, kind = "primary") =>
    states.includes(job.state) ? button(label, work, { kind, needs: "write" }) : null;
  /** For a dialog that shows the payload. @type {typeof on} */
  const edit = (...offer) => job.valuesHidden ? null : on(...offer);
  const command = job.failure?.endsWith("~dismissed") ? "restore" : "dismiss";
  const { verb, done } = COMMANDS[command];
  /** @param {api.JobActionAnswer} answer */
  const said = (answer) =>
    answer.done === 1 ? done : `Not done: ${answer.refusals?.[0].reason ?? "the job is gone"}`;
  /** @param {api.OpenWait["kind"]} kind */
  const awaits = (kind) => job.waitingFor.some((wait) => wait.kind === kind);
  const signal = () => sendSignal(job, load);
  const duplicate = editorLink(`/new/job?from=${part(job.id)}`, "Duplicate");
  const remove = on(FINISHED, "Delete…", () => purge(job, load), "danger");
  if (job.handled) return [duplicate, remove];
  const complete = on(
    [...WAITING, "failed"],
    "Complete…",
    () => completeByHand(job).then(load),
    "",
  );
  if (job.heldSince && isExhausted(job)) {
    return [
      on(WAITING, "Retry", () => act(() => retry(job), "The job will run again", load)),
      complete,
      on(WAITING, "Send a signal…", signal, ""),
      on(WAITING, "Cancel…", () => cancel(job, load), "danger"),
    ];
  }
  if (job.heldSince) {
    const jobs = {
      filters: [{ ids: [job.id] }],
      which: `Changed: ${job.error?.details?.change}`,
      held: true,
    };
    return [
      on(
        WAITING,
        "Retry now",
        () => act(() => post(`${path}/retry`), "The job is tried now", load),
      ),
      on(
        heldTakes(job, "accept") ? WAITING : [],
        "Accept the change…",
        () => actOn("accept", jobs).then(load),
        "",
      ),
      edit(WAITING, "Change…", () => change(job, load), ""),
      complete,
      on(WAITING, "Send a signal…", signal, ""),
      on(WAITING, "Cancel…", () => cancel(job, load), "danger"),
    ];
  }
  return [
    on(awaits("signal") ? [...WAITING, "running"] : [], "Send a signal…", signal),
    on(
      job.waitingFor.length === 0 || awaits("sleep") ? ["scheduled", "retrying"] : [],
      awaits("sleep") ? "End the sleep" : "Run now",
      () => act(() => post(`${path}/run`), "The job is starting now", load),
    ),
    on(
      ["failed", "cancelled"],
      job.flowId && !job.upfront ? "Retry…" : "Retry",
      () =>
        job.flowId && !job.upfront
          ? actOn("retry", { filters: [{ ids: [job.id] }] }).then(load)
          : act(() => retry(job), "The job will run again", load),
    ),
    edit(["failed", "cancelled"], "Edit and retry…", () => editAndRunAgain(job.id).then(load), ""),
    on(
      ["failed"],
      verb,
      () => act(() => post(`/jobs/${command}`, { ids: [job.id] }), said, load),
      "",
    ),
    edit(["completed"], "Run again…", () => editAndRunAgain(job.id).then(load)),
    edit(WAITING, "Change…", () => change(job, load), ""),
    job.undos.some(({ state }) => state !== "ready") ? null : complete,
    on(awaits("signal") ? [] : [...WAITING, "running"], "Send a signal…", signal, ""),
    duplicate,
    on([...WAITING, "running"], "Cancel…", () => cancel(job, load), "danger"),
    remove,
  ];
}

/**
 * @param {api.Job} job
 * @param {() => unknown} load
 */
async function cancel({ id, name, state, upfront, collected }, load) {
  if (upfront) {
    // That dialog names the job's dependents, and offers to cancel them.
    await actOn("cancel", { filters: [{ ids: [id] }], which: `${name} ${id}` });
    return void await load();
  }
  const report = new ActionReport();
  const consequences = await forDialog(
    post("/jobs/cancel", { ids: [id], dryRun: true }).then((answer) => {
      report.add(answer);
      return report.consequences();
    }, () => el("p", {}, "Its children are cancelled too, and its steps' undos run.")),
  );
  if (consequences === undefined) return;
  const items = collected &&
    el("p", {}, `Its list of ${many(collected.count, "item")} doesn't move to another job.`);
  const agreed = await ask("Cancel this job?", {
    text: `${name} ${id} ${
      state === "running" ? "is running: its attempt is stopped." : "will not run."
    }`,
    fields: [el("div", { class: "action-report" }, items, consequences)],
    confirm: "Cancel the job",
    cancel: "Keep the job",
    kind: "danger",
  });
  if (agreed !== null) await act(() => call("DELETE", `/job/${part(id)}`), "Cancelled", load);
}

/**
 * @param {api.Job} job
 * @param {() => unknown} load
 */
async function change(job, load) {
  const path = /** @type {const} */ (`/job/${part(job.id)}`);
  const names = /** @type {(keyof typeof EMPTY)[]} */ (Object.keys(EMPTY));
  /** @param {api.Job} job */
  const settingsOf = (job) => Object.fromEntries(names.map((name) => [name, job[name]]));
  const advice =
    "To run them again, cancel the job and retry it from the start, which gives all its work new idempotency keys.";
  const payload = job.collected?.open
    ? el("p", { class: "note" }, OPEN_LIST)
    : await forDialog(payloadField(job, { advice }));
  if (payload === undefined) return;
  const changed = await formDialog("Change this job", {
    text: "The change applies only if the job has not started yet.",
    fields: [
      fieldRow(momentField("Due", "runAt", { required: true }), queueField(loadNames())),
      payload,
      optionFields(),
    ],
    value: settingsOf(job),
    current: () => get(path).then(settingsOf),
    confirm: "Change",
    submit(_, changes) {
      // The node knows which rules the job inherits now.
      delete changes.retry?.inherit;
      const body = Object.fromEntries(
        names.filter((name) => name in changes).map((name) => [name, changes[name] ?? EMPTY[name]]),
      );
      return call("PATCH", path, { body });
    },
  });
  if (changed === null) return;
  toast("Changed");
  await load();
}

/**
 * @param {api.Job} job
 * @param {() => unknown} load
 */
async function purge({ id, name, upfront }, load) {
  // The dialog for many jobs asks instead, because it names the dependents that would start.
  const agreed = upfront ? {} : await ask("Permanently delete this job?", {
    text: `${name} ${id} is deleted with its result, log and steps. This can't be undone.`,
    fields: [descendantsChoice(el("input", { type: "checkbox", name: "descendants" }))],
    confirm: "Delete permanently",
    kind: "danger",
  });
  if (agreed === null) return;
  if (upfront || agreed.descendants) {
    await actOn("purge", {
      filters: [{ ids: [id] }],
      which: `${name} ${id}`,
      descendants: !upfront,
    });
    const { total } = await call("GET", "/jobs/matches", { query: { id } }).catch(() => ({
      total: 1,
    }));
    return void (total === 0 ? location.replace("#/jobs") : await load());
  }
  let isGone = false;
  const work = async () => {
    await post(`/job/${part(id)}/purge`);
    isGone = true;
  };
  await act(work, "Deleted", () => isGone ? location.replace("#/jobs") : load());
}

/** @param {Pick<api.Job, "id">} job */
export async function retry({ id }) {
  const { warnings = [] } = await post(`/job/${part(id)}/retry`);
  for (const text of warnings) toast(`Warning: ${text}`, "bad");
}

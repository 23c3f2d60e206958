/**
 * JobCommands: what can be done with one job, as buttons.
 * @module
 */
import { call, part, post } from "../api.js";
import { editAndRunAgain } from "../forms/run_again.js";
import { act, ask, button } from "./dom.js";

const WAITING = ["scheduled", "pending", "retrying"];
const FINISHED = ["completed", "failed", "cancelled"];

/**
 * The buttons that the job's state allows.
 * @param {any} job
 * @param {() => unknown} load
 */
export function jobCommands(job, load) {
  const path = `/job/${part(job.id)}`;
  const on = (states, label, work, kind = "primary") =>
    states.includes(job.state) ? button(label, work, { kind, needs: "write" }) : null;
  return [
    on(
      ["scheduled", "retrying"],
      "Run now",
      () => act(() => post(`${path}/run`), "It runs now", load),
    ),
    on(
      ["failed", "cancelled"],
      "Retry",
      () => act(() => post(`${path}/retry`), "It runs again", load),
    ),
    on(["failed", "cancelled"], "Edit and retry…", () => editAndRunAgain(job.id).then(load), ""),
    on(["completed"], "Run again…", () => editAndRunAgain(job.id).then(load)),
    on(WAITING, "Change…", () => change(job, load), ""),
    on([...WAITING, "running"], "Cancel…", () => cancel(job, load), "danger"),
    on(FINISHED, "Delete…", () => purge(job, load), "danger"),
  ];
}

async function cancel({ id, name, state }, load) {
  const agreed = await ask("Cancel this job?", {
    text: `${name} ${id} ${
      state === "running" ? "is running: its attempt is stopped." : "will not run."
    } It can be retried later.`,
    confirm: "Cancel the job",
    kind: "danger",
  });
  if (agreed !== null) await act(() => call("DELETE", `/job/${part(id)}`), "Cancelled", load);
}

/** Only what was changed is sent. */
async function change({ id, runAt, priority }, load) {
  const given = await ask("Change this job", {
    text: "It is changed if it has not started by then.",
    fields: [
      { label: "Due", name: "runAt", value: runAt, required: true },
      {
        ...{ label: "Priority, 9 first", name: "priority", value: String(priority) },
        ...{ type: "number", min: "0", max: "9", required: true },
      },
    ],
    confirm: "Change",
  });
  if (given === null) return;
  const body = {
    ...(given.runAt !== runAt && { runAt: given.runAt }),
    ...(Number(given.priority) !== priority && { priority: Number(given.priority) }),
  };
  await act(() => call("PATCH", `/job/${part(id)}`, { body }), "Changed", load);
}

async function purge({ id, name }, load) {
  const agreed = await ask("Delete this job for good?", {
    text: `${name} ${id} goes with its result, its log and its steps. This can't be undone.`,
    confirm: "Delete it for good",
    kind: "danger",
  });
  if (agreed === null) return;
  let isGone = false;
  const work = async () => {
    await post(`/job/${part(id)}/purge`);
    isGone = true;
  };
  await act(work, "Deleted", () => isGone ? location.replace("#/jobs") : load());
}

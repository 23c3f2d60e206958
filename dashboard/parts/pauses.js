/**
 * Pauses: the buttons that begin and end them, and what they are called.
 * @module
 */
import { call, part, post } from "../api.js";
import { durationField, selectField, textField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { settings } from "../settings.js";
import { act, button, toast } from "./dom.js";
import { workerName } from "./format.js";

/** @import * as api from "../api_types.ts" */

const KIND_NAMES = { queue: "Queue", handler: "Handler", tenant: "Tenant", worker: "Worker" };

/** The field of a dialog that gives its pause an end. */
export function lengthField() {
  return durationField("Resume after (optional)", "for", { hint: "For example, 30m or 2h." });
}

/**
 * The button that pauses all queues. A key with namespaces chooses one of its own.
 * @param {() => unknown} load
 */
export function pauseAllButton(load) {
  const pause = async () => {
    const own = (await settings())?.key.namespaces ?? null;
    await formDialog("Pause all queues?", {
      text: "No job starts until they are resumed, not even in new queues. Running jobs continue.",
      fields: [
        own === null
          ? textField("Only this namespace (optional)", "namespace", {
            hint: "For example, acme pauses the queues acme and acme.mail.",
          })
          : selectField("Namespace", "namespace", { choices: own.map((name) => [name, name]) }),
        lengthField(),
      ],
      confirm: "Pause the queues",
      submit: (body) => post("/queues/pause", body),
    });
    load();
  };
  return button("Pause all…", pause, { needs: "admin" });
}

/**
 * The button that pauses a handler or a tenant. Its dialog begins with `name` and `namespace`.
 * @param {{kind: "handler" | "tenant", name?: string, namespace?: string | undefined}} target
 * @param {() => unknown} load
 */
export function pauseButton({ kind, ...value }, load) {
  const pause = async () => {
    const answer = await formDialog(`Pause a ${kind}?`, {
      text: "None of its jobs start until it is resumed. Running jobs continue.",
      fields: [
        textField(KIND_NAMES[kind], "name"),
        textField("Only this namespace (optional)", "namespace", {
          hint: "For example, shop means the queues shop and shop.mail. Empty: all queues.",
        }),
        lengthField(),
      ],
      value,
      confirm: `Pause the ${kind}`,
      submit: (body) => post(kind === "handler" ? "/handlers/pause" : "/tenants/pause", body),
    });
    for (const warning of answer?.warnings ?? []) toast(`Paused, but ${warning}`, "bad");
    load();
  };
  const { name, namespace } = value;
  if (name === undefined) return button(`Pause a ${kind}…`, pause, { needs: "admin" });
  const label = `Pause ${kind} ${name}${namespace ? ` in ${namespace}` : ""}`;
  return button("Pause…", pause, { needs: "admin", "aria-label": label });
}

/**
 * @param {api.Pause} pause
 * @param {() => unknown} load
 */
export function resumeButton(pause, load) {
  const { kind, name, namespace } = pause;
  const needs = namespace === null && kind !== "queue" && !pause.cooldown
    ? "admin cluster"
    : "admin";
  const label = name === null ? namespace ?? "all" : `${kind} ${nameOf(pause)}`;
  return button("Resume", () => act(() => resume(pause), (said) => said, load), {
    needs,
    "aria-label": `Resume ${label}${pause.cooldown ? " from its cooldown" : ""}`,
  });
}

/**
 * Resolves with what to tell the user.
 * @param {api.Pause} pause
 */
async function resume({ kind, name, namespace, cooldown }) {
  const within = namespace === null ? {} : { namespace };
  if (cooldown !== undefined) {
    const body = { for: 0, ...(kind === "tenant" && name !== null && { key: name }) };
    await call("PUT", `/queue/${part(cooldown.queue)}/cooldown`, { body });
  } else if (name === null) await post("/queues/resume", within);
  else if (kind === "worker") await post("/workers/resume", { id: name });
  else if (kind === "queue") {
    return resumedText(await call("PUT", `/queue/${part(name)}`, { body: { paused: false } }));
  } else {
    await post(kind === "handler" ? "/handlers/resume" : "/tenants/resume", { name, ...within });
  }
  return "Resumed";
}

/**
 * What has come of ending a queue's own pause.
 * @param {api.Queue} queue
 */
export function resumedText({ name, pausedBy, cooldownUntil }) {
  if (pausedBy !== undefined) {
    const all = pausedBy === "*" ? "all queues" : `the queues of ${pausedBy.slice(0, -2)}`;
    return `${name} stays paused until ${all} are resumed`;
  }
  return cooldownUntil ? `${name} stays paused until its cooldown ends` : `${name} is resumed`;
}

/**
 * What is paused, as the beginning of a sentence.
 * @param {api.Pause} pause
 */
export function subjectOf(pause) {
  const { kind, namespace } = pause;
  if (kind !== "queues") return `${KIND_NAMES[kind]} ${nameOf(pause)}`;
  return namespace === null ? "All queues" : `The queues of ${namespace}`;
}

/**
 * Tells whether it is the pause of a worker that is not connected.
 * @param {api.Pause} pause
 */
export function isGone({ kind, worker }) {
  return kind === "worker" && worker === undefined;
}

/** @param {api.Pause} pause */
function nameOf(pause) {
  const { name, namespace, worker } = pause;
  if (worker !== undefined) return workerName({ ...worker, id: name ?? "" });
  if (isGone(pause)) return `${name} (not connected)`;
  if (pause.kind === "tenant" && pause.cooldown) return `${name} in ${pause.cooldown.queue}`;
  return namespace === null ? name : `${name} in ${namespace}`;
}

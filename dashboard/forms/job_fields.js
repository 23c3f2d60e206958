/**
 * JobFields: the fields of a job, whether it is submitted alone, by a schedule or in a flow.
 * @module
 */
import { get } from "../api.js";
import { el } from "../parts/dom.js";
import {
  durationField,
  fieldRow,
  folded,
  jsonField,
  listField,
  numberField,
  selectField,
  textField,
} from "./fields.js";
import { bind } from "./form.js";

/** @import * as api from "../api_types.ts" */
/** @import { FieldEvent } from "../parts/dom.js" */

/** @typedef {{handlers: Promise<string[]>, queues: Promise<string[]>}} Names */

/**
 * The names to choose from; one's own handlers come first.
 * @returns {Names}
 */
export function loadNames() {
  /** @param {readonly {name: string}[]} list */
  const names = (list) => list.map(({ name }) => name);
  /** @param {api.Handlers["handlers"]} list */
  const ownFirst = (list) => list.toSorted((a, b) => b.kind.localeCompare(a.kind));
  return {
    handlers: get("/handlers").then(({ handlers }) => names(ownFirst(handlers)), () => []),
    queues: get("/queues").then(({ queues }) => names(queues), () => []),
  };
}

/**
 * Any name is allowed, because other nodes may have other handlers.
 * @param {Names} names
 * @param {string} [placeholder]
 */
export function handlerField({ handlers }, placeholder = "Choose or type") {
  const warning = el("small", { class: "caution", role: "status" });
  /** @param {FieldEvent} event */
  const oninput = async ({ target }) => {
    const known = await handlers;
    const isTyping = target === document.activeElement || target.value === "";
    /** @param {string} name */
    const fits = (name) => isTyping ? name.includes(target.value) : name === target.value.trim();
    warning.textContent = known.length === 0 || known.some(fits)
      ? ""
      : "This node has no such handler: jobs wait until one is loaded.";
  };
  const options = { suggest: handlers, placeholder, oninput, onblur: oninput };
  const node = textField("Handler", "name", options);
  node.append(warning);
  return node;
}

/**
 * @param {Names} names
 * @param {string} [placeholder]
 */
export function queueField({ queues }, placeholder = "default") {
  return textField("Queue", "queue", { suggest: queues, placeholder });
}

/** A number that was typed is no longer among the rules that the job inherits. */
function attemptsFields() {
  const attempts = numberField("Attempts", "retry.attempts", {
    min: 1,
    hint: "Including the first.",
  });
  /** @type {boolean | string[] | undefined} */
  let inherit;
  attempts.addEventListener("input", () => {
    if (Array.isArray(inherit)) inherit = inherit.filter((rule) => rule !== "attempts");
  });
  const unseen = bind(el("template", {}), "retry.inherit", {
    read: () => inherit,
    write: (value) => inherit = value,
  });
  const exhausted = selectField("After the last", "retry.exhausted", {
    choices: [["", "As the handler says"], ["fail", "Fail"], ["hold", "Hold for a person"]],
  });
  return [attempts, unseen, exhausted];
}

/** What can also be changed while a job waits, beside its queue, time and payload. */
export function optionFields() {
  return [
    fieldRow(
      numberField("Priority", "priority", { min: 0, max: 9, hint: "0 to 9; 9 runs first." }),
      ...attemptsFields(),
      durationField("Time-out", "timeout", { hint: "Per attempt, such as 10m." }),
    ),
    fieldRow(
      textField("Concurrency key", "concurrencyKey", {
        hint: "The tenant, for per-tenant limits.",
      }),
      listField("Tags", "tags", { hint: "Separated by commas." }),
    ),
  ];
}

/**
 * All of them; `more` is among those that are folded away.
 * @param {Names} names
 * @param {...import("../parts/dom.js").Child} more
 */
export function jobFields(names, ...more) {
  return [
    fieldRow(handlerField(names), queueField(names, "As the handler says")),
    jsonField("Payload", "payload", { placeholder: 'JSON, such as {"customer": 42}' }),
    folded(
      "More job options",
      optionFields(),
      fieldRow(
        durationField("Must succeed within", "sla.succeedWithin", {
          hint: "Measured from when it is due, such as 4h.",
        }),
        durationField("Expires after", "expires", {
          hint: "The job is cancelled if it has not started by then.",
        }),
        durationField("Cancel after", "sla.cancelAfter", {
          hint: "The job is cancelled if it has not ended by then.",
        }),
      ),
      more,
    ),
  ];
}

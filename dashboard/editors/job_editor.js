/**
 * JobEditor: a new job; `?name=` says its handler, `?from=` the job of which it is a copy.
 * @module
 */
import { call, get, part } from "../api.js";
import { durationField, fieldRow, momentField, textField } from "../forms/fields.js";
import { jobFields, loadNames } from "../forms/job_fields.js";
import { card, el, show } from "../parts/dom.js";
import { hasList } from "../parts/job_items.js";
import { editorPage, randomKey, section } from "./editor.js";
import { code } from "../browse/code.js";

/** @import * as api from "../api_types.ts" */

/**
 * What a copy does with each field of a request. The compiler asks for each field of the schema, and allows "copied" only
 * for one that jobs show under its name.
 * @type {{ [Name in keyof api.JobRequest]-?: (Name extends keyof api.Job ? "copied" : never) | "converted" | "left out" }}
 */
const REQUEST_FIELDS = {
  name: "copied",
  payload: "copied",
  queue: "copied",
  priority: "copied",
  retry: "copied",
  timeout: "copied",
  tags: "copied",
  concurrencyKey: "copied",
  delivery: "copied",
  retention: "copied",
  metadata: "copied",
  maxPostponements: "copied",
  collect: "converted",
  expires: "converted",
  sla: "converted",
  // A copy is a new job, with its own id, time, key and trace.
  id: "left out",
  runAt: "left out",
  delay: "left out",
  keepPlace: "left out",
  schedule: "left out",
  unique: "left out",
  debounce: "left out",
  throttle: "left out",
  traceContext: "left out",
};
const COPIED = new Set(
  Object.entries(REQUEST_FIELDS).flatMap(([name, how]) => how === "copied" ? name : []),
);

/** @param {import("../app.js").Page} page */
export function newJobPage(page) {
  const { from, name, queue } = page.query;
  // Submitting again after a lost answer makes no second job.
  const once = { "idempotency-key": randomKey() };
  editorPage(page, { title: "New job", back: ["/jobs", "Jobs"] }, async () => {
    const original = from === undefined ? null : await get(`/job/${part(from)}`);
    return {
      value: original ? copyOf(original) : { name, queue },
      fields: [
        original && notCopied(original),
        original && hasList(original) &&
        el(
          "p",
          { class: "note" },
          "The copy runs with this whole list, and takes no further items.",
        ),
        section(
          "What to run",
          jobFields(
            loadNames(),
            textField("Id", "id", { hint: "Generated if left empty." }),
          ),
        ),
        section(
          "Start later (optional)",
          fieldRow(
            durationField("After a delay", "delay", { hint: "Such as 30s, 10m or 2d." }),
            momentField("Or at a time", "runAt"),
          ),
        ),
      ],
      preview: requestPreview(),
      confirm: "Submit the job",
      /** @param {api.JobRequest} body */
      async submit(body) {
        const { schedule, id: own, unique, debounce, throttle } = body;
        const headers = (schedule ?? own ?? unique ?? debounce ?? throttle) === undefined
          ? once
          : {};
        const { id, warnings } = await call("POST", "/job", { body, headers });
        return {
          path: `/${schedule ? "schedules" : "jobs"}/${part(id)}`,
          said: "Submitted",
          warnings,
        };
      },
    };
  });
}

/**
 * Deadlines count from the time that was asked for. `runAt` is another after a retry or an early run.
 * @param {api.Job} job
 */
function isDueAsAsked({ state, attempts, runAt, createdAt }) {
  return runAt === createdAt || (state === "scheduled" && attempts.length === 0);
}

/** @param {api.Job} job */
function notCopied(job) {
  const { startBy, finishBy, succeedBy } = job.sla;
  return (job.expiresAt ?? startBy ?? finishBy ?? succeedBy) !== null && !isDueAsAsked(job) &&
    el("p", { class: "note" }, "Deadlines and expiry are not copied: set them under More options.");
}

/** @param {api.Job} job */
function copyOf(job) {
  /** @type {Partial<api.Writable<api.JobRequest>>} */
  const copy = Object.fromEntries(
    Object.entries(job).filter(([name, value]) => COPIED.has(name) && value !== null),
  );
  // Its payload is a list already, and must not become an item of another.
  if (hasList(job)) copy.collect = false;
  if (!isDueAsAsked(job)) return copy;
  /** @param {string} iso */
  const after = (iso) => Date.parse(iso) - Date.parse(job.runAt);
  if (job.expiresAt !== null) copy.expires = after(job.expiresAt);
  for (const what of /** @type {const} */ (["start", "finish", "succeed"])) {
    const by = job.sla[`${what}By`];
    if (by !== null) copy.sla = { ...copy.sla, [`${what}Within`]: after(by) };
  }
  return copy;
}

/** @returns {import("./editor.js").Editor["preview"]} */
function requestPreview() {
  const text = el("div", {});
  const aside = el("span", { class: "mono" }, "POST /job");
  return {
    node: card("Submit it from your code", { aside }, text),
    update: (body) => show(text, code(body, "Request body")),
  };
}

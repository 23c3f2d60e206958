/**
 * JobEditor: a new job; `?name=` says its handler, `?from=` the job of which it is a copy.
 * @module
 */
import { call, get, part } from "../api.js";
import { durationField, fieldRow, momentField, textField } from "../forms/fields.js";
import { jobFields, loadNames } from "../forms/job_fields.js";
import { card, el, show } from "../parts/dom.js";
import { editorPage, randomKey, section } from "./editor.js";
import { code } from "../browse/code.js";

const COPIED = [
  ...["name", "payload", "queue", "priority", "retry", "timeout", "tags", "concurrencyKey"],
  ...["delivery", "retention"],
];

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
        section(
          "What runs",
          jobFields(
            loadNames(),
            textField("Id", "id", { hint: "Generated, unless you give one." }),
          ),
        ),
        section(
          "When, if not now",
          fieldRow(
            durationField("After a delay", "delay", { hint: "Such as 30s, 10m or 2d." }),
            momentField("Or at a time", "runAt"),
          ),
        ),
      ],
      preview: requestPreview(),
      confirm: "Submit the job",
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

/** A job tells these as moments, which would be wrong for its copy. */
function notCopied({ expiresAt, sla: { startBy, finishBy, succeedBy } }) {
  return (expiresAt ?? startBy ?? finishBy ?? succeedBy) !== null &&
    el("p", { class: "note" }, "Deadlines and expiry are not copied: set them under More options.");
}

function copyOf(job) {
  return Object.fromEntries(
    COPIED.filter((name) => job[name] !== null).map((name) => [name, job[name]]),
  );
}

function requestPreview() {
  const text = el("div", {});
  const aside = el("span", { class: "mono" }, "POST /job");
  return {
    node: card("The same from your code", { aside }, text),
    update: (body) => show(text, code(body, "What is sent")),
  };
}

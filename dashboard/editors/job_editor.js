/**
 * JobEditor: a new job; `?name=` says its handler, `?from=` the job of which it is a copy.
 * @module
 */
import { get, part, post } from "../api.js";
import { checkField, durationField, fieldRow, momentField, textField } from "../forms/fields.js";
import { bind, readFields } from "../forms/form.js";
import { jobFields, loadNames } from "../forms/job_fields.js";
import { card, el, mustFind, show } from "../parts/dom.js";
import { hasList } from "../parts/list_payload.js";
import { editorPage, linkingTo, section } from "./editor.js";
import { copyOf, losesExpiry } from "./job_copy.js";
import { randomKey } from "../unanswered.js";
import { code } from "../browse/code.js";

/** @import * as api from "../api_types.ts" */

/** @param {import("../app.js").Page} page */
export function newJobPage(page) {
  const { from, name, queue } = page.query;
  // Without an id, a repetition after a lost answer would create a second one.
  const scheduleId = randomKey();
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
        section("Start later (optional)", startFields()),
      ],
      preview: requestPreview(),
      confirm: "Submit the job",
      /** @param {api.JobRequest} body */
      async submit(body) {
        const { id, warnings } = await post(
          "/job",
          body.schedule ? { id: scheduleId, ...body } : body,
        ).catch(linkingTo("job"));
        return {
          path: `/${body.schedule ? "schedules" : "jobs"}/${part(id)}`,
          said: "Submitted",
          warnings,
        };
      },
    };
  });
}

/** @param {api.Job} job */
function notCopied(job) {
  return losesExpiry(job) &&
    el(
      "p",
      { class: "note" },
      "The expiry is not copied: set it under More job options.",
    );
}

/** The fields for a later start. A job without a time has no place to keep, so `keepPlace` is left out then. */
function startFields() {
  const times = fieldRow(
    durationField("After a delay", "delay", { hint: "Such as 30s, 10m or 2d." }),
    momentField("Or at a time", "runAt"),
  );
  const place = checkField("Keep its place", "keepPlace", {
    hint:
      "With a delay or a time: once it is due, it goes before jobs that were submitted after it.",
  });
  const box = /** @type {HTMLInputElement} */ (mustFind("input", place));
  bind(place, "keepPlace", {
    read: () => box.checked && Object.keys(readFields(times)).length > 0 || undefined,
    write: (on) => box.checked = on === true,
  });
  return [times, place];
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

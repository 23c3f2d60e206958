/**
 * ScheduleEditor: a new schedule, a copy of one (`?from=`), or changes to one.
 * @module
 */
import { call, get, part, post } from "../api.js";
import {
  checkField,
  choicesField,
  durationField,
  fieldRow,
  folded,
  listField,
  momentField,
  numberField,
  selectField,
  textField,
  zoneField,
} from "../forms/fields.js";
import { readFields } from "../forms/form.js";
import { groupField } from "../forms/groups.js";
import { jobFields, loadNames } from "../forms/job_fields.js";
import { nameField } from "../forms/name_field.js";
import { field, link, select } from "../parts/dom.js";
import { LOCAL_ZONE } from "../parts/format.js";
import { randomKey } from "../unanswered.js";
import { editorPage, section } from "./editor.js";
import { firesPreview } from "./fires.js";
import { flowJobsField } from "./flow_editor.js";
import { ruleFields } from "./rule_fields.js";

/** @import * as api from "../api_types.ts" */

/** The choices of each policy, by its path; the first is the default. */
const POLICIES = {
  overlap: [
    ["", "Skip this run"],
    ["skip-unstarted", "Skip only if it hasn't started"],
    ["queue-one", "Wait; at most one run waits"],
    ["queue-all", "Wait; all runs wait"],
    ["allow", "Run both at once"],
    ["cancel-previous", "Cancel the previous run"],
  ],
  "misfire.policy": [["", "Run once"], ["skip", "Skip them"], ["catch-up", "Run each of them"]],
  "dst.gap": [["", "Automatic"], ["run-after", "Run after the change"], ["skip", "Skip"]],
  "dst.overlap": [["", "Automatic"], ["first", "Run the first time"], [
    "last",
    "Run the second time",
  ], ["both", "Run twice"]],
  "exclude.move": [["", "Skip"], ["next-workday", "Move to the next workday"], [
    "previous-workday",
    "Move to the previous workday",
  ]],
};

/** @param {import("../app.js").Page} page */
export function newSchedulePage(page) {
  const { from, name } = page.query;
  // Without an id, a repetition after a lost answer would create a second one.
  const madeId = randomKey();
  editorPage(page, { title: "New schedule", back: ["/schedules", "Schedules"] }, async () => ({
    ...await scheduleForm(
      undefined,
      (body) => post("/schedule", { id: body.job?.name ?? madeId, ...body }),
    ),
    value: from === undefined
      ? { cron: "0 2 * * *", timezone: LOCAL_ZONE, job: { name } }
      : await requestOf(from),
    confirm: "Create the schedule",
  }));
}

/** @param {import("../app.js").Page} page */
export function editSchedulePage(page) {
  const [id] = page.params;
  editorPage(page, { title: `Edit ${id}`, back: [`/schedules/${part(id)}`, id] }, async () => {
    const current = () => requestOf(id);
    const [parts, value] = await Promise.all([
      scheduleForm(id, (body) => call("PUT", `/schedule/${part(id)}`, { body })),
      current(),
    ]);
    return { ...parts, value, current, confirm: "Save" };
  });
}

/** @param {string} id */
async function requestOf(id) {
  return (await get(`/schedule/${part(id)}/request`)).request;
}

/**
 * @param {string | undefined} id
 * @param {(body: api.ScheduleRequest) => Promise<api.Schedule>} save
 * @returns {Promise<Omit<import("./editor.js").Editor, "value" | "confirm">>}
 */
async function scheduleForm(id, save) {
  const names = loadNames();
  const calendarNames = async () => (await get("/calendars")).calendars.map(({ name }) => name);
  const calendars = choicesField("Skip the dates of these calendars", "exclude.calendars", {
    choices: await calendarNames(),
    hint: [link("/calendars", "Calendars"), " hold dates for many schedules."],
  });
  const rule = ruleFields();
  const job = groupField("job", jobFields(names));
  const flow = groupField("flow", flowJobsField(names));
  const deadline = textField("Must have succeeded by", "succeedBy", {
    type: "time",
    hint: [
      "In the schedule's time zone. It needs a rule under ",
      link("/alerts", "Alerts"),
      " to notify anyone.",
    ],
  });
  const zoneRow = fieldRow(zoneField("Time zone", "timezone", { placeholder: "UTC" }), deadline);
  const reveal = () => {
    flow.hidden = kind.value === "job";
    job.hidden = !flow.hidden;
  };
  const kind = select([["job", "A job"], ["flow", "A flow of jobs"]], "job", { oninput: reveal });
  const name = nameField("id", { placeholder: "Defaults to the handler name" });
  return {
    fields: [
      section(
        "What to run",
        fieldRow(id === undefined && name, field("Each run starts", kind)),
        job,
        flow,
      ),
      section(
        "When",
        rule.nodes,
        zoneRow,
        exclusionFields(calendars, () => readFields(zoneRow).timezone ?? "UTC"),
        policyFields(),
      ),
    ],
    /** @param {api.ScheduleRequest} body */
    arrange(body) {
      kind.value = body.flow === undefined ? "job" : "flow";
      reveal();
      rule.arrange(body);
    },
    resume: async () => calendars.offer(await calendarNames()),
    preview: firesPreview(id),
    // The schedule's page shows the warnings.
    async submit(body) {
      rule.assertRule(body);
      return { path: `/schedules/${part((await save(body)).id)}`, said: "Saved" };
    },
  };
}

/**
 * @param {string} label
 * @param {keyof typeof POLICIES} path
 */
function policyField(label, path) {
  return selectField(label, path, { choices: POLICIES[path] });
}

/**
 * @param {Element} calendars the field
 * @param {() => string} zone
 */
function exclusionFields(calendars, zone) {
  // The node reads a time without an offset in the schedule's zone.
  const bound = { zone, parse: String };
  return folded(
    "Holidays, start and end",
    calendars,
    checkField("Skip Saturdays and Sundays", "exclude.weekends", { omitted: true }),
    fieldRow(
      listField("Skip these dates", "exclude.dates", { hint: "Such as 2027-12-24, 2027-12-31." }),
      policyField("Runs on skipped dates", "exclude.move"),
    ),
    fieldRow(momentField("Starts", "startAt", bound), momentField("Ends", "endAt", bound)),
    fieldRow(
      textField("Each day only from", "daily.from", { type: "time" }),
      textField("Each day only until", "daily.to", { type: "time" }),
      numberField("Maximum number of runs", "count", { min: 1 }),
    ),
  );
}

function policyFields() {
  return folded(
    "Overlaps, outages, clock changes and failures",
    fieldRow(
      policyField("If the last run is still running", "overlap"),
      policyField("Missed runs", "misfire.policy"),
    ),
    fieldRow(
      policyField("Times skipped by daylight saving", "dst.gap"),
      policyField("Times repeated by daylight saving", "dst.overlap"),
    ),
    fieldRow(
      numberField("Alert after failures in a row", "alertAfterFailures", { min: 1 }),
      numberField("Pause after failures in a row", "pauseAfterFailures", { min: 1 }),
      durationField("Jitter", "jitter", {
        hint: "Delays each run by a random time up to this long.",
      }),
    ),
  );
}

/**
 * Schedules: the list, and one schedule: when it fires next, what it decided before, and its switches.
 * @module
 */
import { call, get, part, post } from "../api.js";
import { firesList, warningNote } from "../editors/fires.js";
import { planGraph } from "../editors/flow_editor.js";
import { ruleText } from "../editors/rule_fields.js";
import { backfill } from "../forms/backfill.js";
import { textField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { firstChars } from "../parts/cut.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  badge,
  button,
  card,
  crumb,
  editorLink,
  el,
  empty,
  facts,
  field,
  link,
  loading,
  pagerOf,
  refresh,
  select,
  show,
  showFailure,
  table,
  toast,
} from "../parts/dom.js";
import { keepingPlace } from "../parts/place.js";
import { count, fullMoment, many, moment, span, zonedClock } from "../parts/format.js";
import { areValuesHidden } from "../settings.js";
import { hiddenValue } from "../parts/hidden_values.js";
import { errorText } from "../parts/job_error.js";
import { took } from "../parts/job_times.js";
import { ledgerCard, madeLink } from "../parts/schedule_ledger.js";
import { PROBLEM_TITLES, problemsNote, scheduleProblemsNote } from "../parts/schedule_problems.js";
import { keptCode } from "../browse/code.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */

const LIMIT = 50;
const EVERY_MS = 5_000;
const NEXT = 10;
/** Requests of one page of a search. */
const READS_MAX = 40;
const OVERLAPS = {
  skip: "skip the next run",
  "skip-unstarted": "skip only if it hasn't started",
  "queue-one": "one run waits",
  "queue-all": "all runs wait",
  allow: "run both at once",
  "cancel-previous": "cancel the previous run",
};
/** @type {Partial<Record<api.Schedule["dst"]["gap"], string>>} */
const GAPS = {
  "run-after": "a skipped time runs after the change",
  skip: "a skipped time doesn't run",
};
/** @type {Partial<Record<api.Schedule["dst"]["overlap"], string>>} */
const REPEATS = {
  first: "a repeated time runs the first time",
  last: "a repeated time runs the second time",
  both: "a repeated time runs twice",
};

/** @param {import("../app.js").Page} page */
export function schedulesPage(page) {
  const list = el("div", { class: "stack" }, loading());
  const pager = el("nav", { class: "pager", "aria-label": "Pages of schedules" });
  const { query } = page;
  const state = select([["", "Any"], ["active", "active"], ["paused", "paused"], [
    "ended",
    "ended",
  ]], query.state ?? "");
  const problems = select([["", "All"], ["true", "With problems"]], query.problems ?? "");
  const name = el("input", {
    type: "search",
    value: query.search ?? query.name ?? "",
    placeholder: "Part of a name or handler",
    "data-search": true,
  });
  const form = el(
    "form",
    {
      class: "filters few",
      onsubmit: (
        event,
      ) => (event.preventDefault(),
        page.filter({ state: state.value, problems: problems.value, search: name.value.trim() })),
    },
    !areValuesHidden() && field("Search", name),
    field("State", state),
    field("Show", problems),
  );
  for (const one of [state, problems]) one.addEventListener("change", () => form.requestSubmit());
  show(
    page.view,
    page.head(
      "Schedules" + (query.queue ? ` of queue ${query.queue}` : "") +
        (query.calendar ? ` with calendar ${query.calendar}` : ""),
      editorLink("/new/schedule", "New schedule", "primary"),
    ),
    form,
    el("div", { class: "stack" }, !query.problems && scheduleProblemsNote(page), list),
    pager,
  );
  const load = async () => {
    try {
      const { schedules, cursor } = await findSchedules(page);
      refresh(
        list,
        query.problems ? problemsNote(schedules) : null,
        schedules.length === 0
          ? empty("No schedules found", "A schedule runs a job or a flow at recurring times.")
          : schedulesTable(schedules, load),
      );
      refresh(pager, pagerOf(page, many(schedules.length, "schedule"), cursor));
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
    }
  };
  page.live(EVERY_MS, load);
}

/**
 * A search finds few in each request: it reads on.
 * @param {Pick<Page, "query" | "signal">} page
 */
export async function findSchedules({ query, signal }) {
  const schedules = [];
  /** @type {string | null} */
  let cursor = query.cursor;
  for (let reads = 0; reads < READS_MAX && cursor !== null && schedules.length < LIMIT; reads++) {
    /** @type {api.SchedulePage} */
    const found = await get("/schedules", { ...query, cursor, limit: LIMIT }, signal);
    schedules.push(...found.schedules);
    cursor = found.cursor;
  }
  return { schedules, cursor };
}

/**
 * Tells whether a handler declares it now: then it can't be edited or deleted here.
 * @param {api.Schedule} schedule
 */
function isDeclared({ declaredBy, orphaned }) {
  return declaredBy !== undefined && !orphaned;
}

/** @param {api.Schedule} schedule */
function stateNote({ problems = [], declaredBy, orphaned }) {
  const titles = problems.map(({ kind }) => PROBLEM_TITLES[kind]).join(", ");
  if (titles !== "") return el("small", { class: "caution" }, " ", titles);
  if (declaredBy === undefined) return null;
  return el("small", { class: "muted" }, orphaned ? " not declared at present" : " declared");
}

/**
 * How its last run went, as a link to it.
 * @param {api.Schedule} schedule
 */
function lastRun({ last }) {
  if (last === null) return el("span", { class: "muted" }, "none yet");
  const when = el("small", { class: "muted" }, " ", moment(last.nominalAt));
  if (last.state === undefined) return ["no longer kept", when];
  return [madeLink(last, badge(last.state)), when];
}

/**
 * @param {api.Schedule} schedule
 * @param {() => unknown} load
 * @param {string} [kind]
 */
function triggerButton({ id }, load, kind = "") {
  const trigger = () => post(`/schedule/${part(id)}/trigger`);
  /** @param {api.ScheduleTriggered} answer */
  const made = ({ jobId, flowId }) => `Created ${flowId ?? jobId}`;
  return button("Trigger now", () => act(trigger, made, load), { kind, needs: "write" });
}

/**
 * @param {api.Schedule[]} schedules
 * @param {() => unknown} load
 */
function schedulesTable(schedules, load) {
  const columns = [
    { label: "Schedule", kind: "lead" },
    { label: "State", kind: "bare" },
    { label: "Last run", kind: "full" },
    { label: "Job" },
    { label: "Rule", kind: "wrap" },
    { label: "Next" },
    { label: "Fired", kind: "num" },
    { label: "Change", kind: "full bare" },
  ];
  return table(
    "Schedules",
    columns,
    schedules.map((one) => {
      const href = `/schedules/${part(one.id)}`;
      const cells = [
        link(href, one.id),
        [badge(one.state), stateNote(one)],
        lastRun(one),
        one.job?.name ?? "a flow",
        [ruleText(one), el("div", { class: "excerpt whole" }, one.timezone)],
        moment(one.nextAt),
        count(one.fired),
        el(
          "div",
          { class: "row commands" },
          triggerButton(one, load),
          isDeclared(one) ? null : editorLink(`${href}/edit`, "Edit"),
        ),
      ];
      return { href, key: one.id, cells };
    }),
  );
}

/** @param {Page} page */
export function schedulePage(page) {
  const [id] = page.params;
  const path = /** @type {const} */ (`/schedule/${part(id)}`);
  const after = Number(page.query.cursor) || undefined;
  const code = keptCode();
  let drawn = "";
  const load = async () => {
    try {
      const [schedule, { next }, ledger, { jobs: runs }] = await Promise.all([
        get(path, {}, page.signal),
        get(`${path}/next`, { count: NEXT }, page.signal),
        get(`${path}/occurrences`, { limit: LIMIT, after }, page.signal),
        get("/jobs", { scheduleId: id, limit: NEXT }, page.signal),
      ]);
      const now = JSON.stringify([schedule, next, ledger, runs.map(({ version }) => version)]);
      if (now === drawn) return;
      drawn = now;
      draw(page, { schedule, next, runs, ledger, load, code });
    } catch (error) {
      drawn = "";
      if (!page.signal.aborted) showFailure(page.view, error, load);
    }
  };
  show(page.view, page.head(id), loading());
  page.live(EVERY_MS, load);
}

/**
 * @param {Page} page
 * @param {api.ScheduleNext & {ledger: api.ScheduleOccurrences, schedule: api.Schedule, runs: readonly api.Job[], load: () => unknown, code: ReturnType<typeof keptCode>}} options
 */
function draw(page, { schedule, next, runs, ledger, load, code }) {
  const head = page.head(schedule.id, switches(schedule, load));
  head.children[0].after(badge(schedule.state));
  head.prepend(crumb("/schedules", "Schedules"));
  const jobs = link(`/jobs?scheduleId=${part(schedule.id)}`, "Show jobs");
  const { error } =
    runs.find(({ id, state }) => id === schedule.last?.jobId && state === "failed") ?? {};
  const body = () =>
    el(
      "div",
      { class: "stack" },
      schedule.pauseNote ? el("p", { class: "note" }, pauseText(schedule.pauseNote)) : null,
      problemsNote([schedule]),
      (schedule.warnings ?? []).map(warningNote),
      error &&
        el(
          "p",
          { class: "note bad" },
          firstChars(`The last run failed: ${error.message ?? errorText(error)}`, 500),
        ),
      card("Details", { aside: jobs }, details(schedule)),
      el(
        "div",
        { class: "columns" },
        card("Next runs", { aside: el("span", {}, schedule.timezone) }, nextRuns(schedule, next)),
        schedule.job
          ? card("Last runs", {}, runsTable(runs, schedule))
          : card("Graph", {}, planGraph(schedule.flow ?? {})),
      ),
      ledgerCard(page, ledger, schedule),
      templateCard(schedule, code),
    );
  keepingPlace(page.view, () => show(page.view, head, body()));
}

/**
 * The API lists the times of the rule, also during a pause.
 * @param {api.Schedule} schedule
 * @param {api.ScheduleNext["next"]} times
 */
function nextRuns({ state }, times) {
  if (state === "paused") return empty("No runs until it is resumed");
  return firesList(state === "ended" ? [] : times);
}

/**
 * What it submits.
 * @param {api.Schedule} schedule
 * @param {ReturnType<typeof keptCode>} code
 */
function templateCard({ job, flow, valuesHidden }, code) {
  const title = job ? "Job" : "Flow";
  const hidden = valuesHidden && hiddenValue("Payloads and metadata are");
  return card(title, {}, el("div", { class: "stack" }, hidden, code(job ?? flow, title)));
}

/**
 * Why it is paused, in a sentence.
 * @param {string} note
 */
function pauseText(note) {
  return note.startsWith("paused ") ? `P${note.slice(1)}` : `Paused: ${note}`;
}

/** @param {api.Schedule} schedule */
function details(schedule) {
  const { job, misfire, dst, exclude, alertAfterFailures, pauseAfterFailures, timezone } = schedule;
  /** @param {number | undefined} limit */
  const inRow = (limit) =>
    limit && `${many(limit, "failure")} in a row; ${count(schedule.failures ?? 0)} so far`;
  // A time that the clocks skip has no zone.
  /** @param {string | undefined} at */
  const bound = (at) => at && (at.endsWith("Z") ? fullMoment(at, timezone) : at.replace("T", " "));
  return facts([
    ["Last run", lastRun(schedule)],
    ["Handler", job && link(`/handlers/${part(job.name)}`, job.name)],
    ["Declared", isDeclared(schedule) ? "in its handler's code, where it is changed" : null],
    ["Queue", job?.queue],
    ["Rule", ruleText(schedule)],
    ["Time zone", schedule.timezone],
    ["Next", schedule.nextAt && fullMoment(schedule.nextAt, timezone)],
    [
      "Must have succeeded by",
      schedule.succeedBy && [schedule.succeedBy, el("small", {}, timezone)],
    ],
    ["Fired", count(schedule.fired)],
    ["Waiting", schedule.waiting > 0 ? count(schedule.waiting) : null],
    ["If still running", OVERLAPS[schedule.overlap]],
    ["Alerts after", inRow(alertAfterFailures)],
    ["Pauses after", inRow(pauseAfterFailures)],
    ["Missed runs", missedText(misfire)],
    ["Clock changes", clockChangesText(dst)],
    ["Jitter", schedule.jitter > 0 ? span(schedule.jitter) : null],
    [
      "Excluded",
      [...exclude.weekends ? ["weekends"] : [], ...exclude.calendars, ...exclude.dates].join(", "),
    ],
    ["Starts", bound(schedule.startAt)],
    ["Ends", bound(schedule.endAt)],
    ["Created", fullMoment(schedule.createdAt, timezone)],
  ]);
}

/** @param {api.Schedule["misfire"]} misfire */
function missedText({ policy, max, window }) {
  const text = { "fire-once": "run once", skip: "skip", "catch-up": `run each, at most ${max}` };
  const within = window && policy !== "skip" ? `, if missed by up to ${span(window)}` : "";
  return text[policy] + within;
}

/** @param {api.Schedule["dst"]} dst */
function clockChangesText({ gap, overlap }) {
  const texts = [GAPS[gap], REPEATS[overlap]].filter(Boolean);
  return texts.length === 0 ? "automatic" : texts.join("; ");
}

/**
 * @param {readonly api.Job[]} jobs
 * @param {api.Schedule} schedule
 */
function runsTable(jobs, { timezone }) {
  if (jobs.length === 0) {
    return empty("No runs yet", "Runs are listed until their jobs are deleted.");
  }
  const columns = [{ label: "Due", kind: "full bare" }, { label: "State", kind: "bare" }, {
    label: "Took",
    kind: "num",
  }];
  /** @param {api.Job} job */
  const row = (job) => {
    const { id, runAt, state, finishedAt, sla } = job;
    const href = `/jobs/${part(id)}`;
    const time = finishedAt && took(job);
    const late = sla.breached.length > 0 &&
      el("small", { class: "caution" }, " missed its deadline");
    return {
      href,
      cells: [link(href, zonedClock(runAt, timezone)), [badge(state), late], time ?? "–"],
    };
  };
  return table("Last runs", columns, jobs.map(row));
}

/**
 * @param {api.Schedule} schedule
 * @param {() => unknown} load
 */
function switches(schedule, load) {
  const path = /** @type {const} */ (`/schedule/${part(schedule.id)}`);
  const pause = async () => {
    const paused = await formDialog("Pause this schedule?", {
      text: "Runs that fall in the pause are not caught up.",
      fields: textField("Why (optional)", "note", { maxlength: 500 }),
      confirm: "Pause",
      submit: (body) => post(`${path}/pause`, body),
    });
    if (paused !== null) toast("Paused");
    await load();
  };
  const remove = async () => {
    const agreed = await ask("Delete this schedule?", {
      text: `${schedule.id} and its ledger are permanently deleted. Jobs that it created are kept.`,
      confirm: "Delete the schedule",
      kind: "danger",
    });
    if (agreed === null) return;
    await act(() => call("DELETE", path), "Deleted", () => {
      location.hash = "/schedules";
    });
  };
  return [
    triggerButton(schedule, load, "primary"),
    isDeclared(schedule) ? null : editorLink(`/schedules/${part(schedule.id)}/edit`, "Edit"),
    editorLink(`/new/schedule?from=${part(schedule.id)}`, "Duplicate"),
    schedule.state === "paused"
      ? button("Resume", () => act(() => post(`${path}/resume`), "Resumed", load), {
        needs: "write",
      })
      : schedule.state !== "ended" && button("Pause…", pause, { needs: "write" }),
    button("Backfill…", () => backfill(schedule, load), { needs: "write" }),
    isDeclared(schedule) ? null : button("Delete…", remove, { kind: "danger", needs: "write" }),
  ];
}

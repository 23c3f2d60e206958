/**
 * Failures: the inbox of failed, held and retrying jobs, grouped by error, and the jobs of one group.
 * @module
 */
import { get, part, post } from "../api.js";
import { askSilence } from "../forms/alert_forms.js";
import { editAndRunAgain } from "../forms/run_again.js";
import { paced } from "../history/pace.js";
import { firstChars } from "../parts/cut.js";
import {
  badge,
  button,
  card,
  crumb,
  el,
  empty,
  facts,
  link,
  loading,
  refresh,
  show,
  showFailure,
} from "../parts/dom.js";
import { clock, count, fullMoment, many, moment } from "../parts/format.js";
import { actOn, COMMANDS, heldTakes } from "../parts/job_actions.js";
import { errorText, errorTitle } from "../parts/job_error.js";
import { conditions, searchInput, termsOf } from "../parts/job_filter.js";
import { excerpt, JobList } from "../parts/job_list.js";
import { heldBadge, heldNote } from "../parts/job_waits.js";
import { isOfFewTenants, tenantLinks, tenantsText } from "../parts/tenant_failures.js";
import { Ticks } from "../parts/ticks.js";
import { workerLinks, workersText } from "../parts/worker_failures.js";
import { areValuesHidden } from "../settings.js";
import { plainText } from "../browse/code.js";
import { parseQuery } from "../browse/job_query.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */

/** @typedef {(work: Promise<boolean>) => unknown} After reads again if `work` has changed anything */

const EVERY_MS = 5_000;
/** @type {api.FailureGroups} */
const NO_GROUPS = { failures: [], unlisted: 0 };
/** @type {Record<string, [label: string, emptyTitle: string, emptyHint: string]>} */
const VIEWS = {
  open: [
    "Open",
    "No open failures",
    "Jobs that have failed, are held, or wait for a retry appear here, grouped by error.",
  ],
  silenced: [
    "Silenced",
    "Nothing is silenced",
    "A silenced error raises no alerts, and is listed here until the silence ends.",
  ],
  dismissed: [
    "Dismissed",
    "Nothing is dismissed",
    "Dismissed jobs are kept here until their retention ends.",
  ],
};
/** @type {import("../parts/job_actions.js").Command[]} */
const GROUP_COMMANDS = ["retry", "run", "accept", "cancel", "dismiss", "restore"];
const GROUP_SUFFIXES = {
  failed: "",
  dismissed: "~dismissed",
  held: "~held",
  retrying: "~retrying",
};
const GROUP_COLUMNS = [
  { label: "Error", kind: "lead full fill" },
  { label: "Jobs", kind: "num" },
  { label: "First", kind: "minor" },
  { label: "Last" },
  { label: "Actions", kind: "bare full acts" },
];
/** @param {string} id the group's */
const jobColumns = (id) => [
  { label: "Job", kind: "mono bare brief" },
  { label: areValuesHidden() ? "Error" : "Payload and error", kind: "bare full fill" },
  { label: "Attempts", kind: "num" },
  { label: id.endsWith("~held") ? "Held" : "Failed" },
  { label: "Actions", kind: "bare full acts" },
];

/** @param {import("../app.js").Page} page */
export function failuresPage(page) {
  const view = Object.hasOwn(VIEWS, page.query.view) ? page.query.view : "open";
  const list = el("div", {}, loading());
  const summary = el("p", { class: "pager" });
  /** @type {api.FailureGroup[]} */
  let groups = [];
  /** @type {After} */
  const after = async (work) => await work && (ticks.clear(), load());
  const ticks = new Ticks(
    "group",
    (ids) => actions(groups.filter(({ id }) => ids.includes(id)), after),
  );
  const load = async () => {
    try {
      const [dismissed, { queue }] = [view === "dismissed", page.query];
      const [{ failures, unlisted, pastDeadline }, retrying] = await Promise.all([
        get("/failures", { dismissed, queue }, page.signal),
        dismissed ? NO_GROUPS : get("/failures", { retrying: true, queue }, page.signal),
      ]);
      groups = [...failures, ...retrying.failures].filter((one) => viewOf(one) === view)
        .sort((one, other) => other.lastAt.localeCompare(one.lastAt));
      const rows = groups.map((one) => groupRow(one, after));
      const nothing = unlisted > 0 && failures.length === 0
        ? loading()
        : empty(VIEWS[view][1], VIEWS[view][2]);
      if (rows.length === 0) ticks.clear();
      refresh(list, rows.length === 0 ? nothing : ticks.table("Failures", GROUP_COLUMNS, rows));
      const jobs = groups.reduce((sum, one) => sum + one.count, 0);
      refresh(
        summary,
        jobs > 0 && el("span", {}, `${many(jobs, "job")} with ${many(groups.length, "error")}`),
        unlisted > 0 &&
          link(
            "/jobs?state=failed",
            `${count(unlisted)} more in other groups, or still being grouped`,
          ),
        pastDeadline !== undefined && pastDeadlineLink(pastDeadline, queue),
        retrying.unlisted > 0 &&
          link("/jobs?state=retrying", `${count(retrying.unlisted)} more retrying in other groups`),
      );
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
    }
  };
  const tabs = Object.entries(VIEWS).map(([name, [label]]) =>
    link(`/failures?${new URLSearchParams({ ...page.query, view: name })}`, label, {
      "aria-current": name === view && "true",
    })
  );
  const { queue } = page.query;
  const search = searchForm(page, (terms) => openMatches({ ...(queue && { queue }), ...terms }));
  const bar = el(
    "div",
    { class: "list-bar" },
    el("nav", { class: "views", "aria-label": "Failure status" }, tabs),
    search,
  );
  const head = queue
    ? page.head(`Failures in ${queue}`, link("/failures", "All queues"))
    : page.head("Failures");
  show(page.view, head, bar, list, ticks.bar, summary);
  page.every(EVERY_MS, load);
}

/**
 * Opens the failed jobs that match. If there are none, it opens all, because the inbox has held and retrying ones too.
 * @param {Record<string, string>} terms
 */
async function openMatches(terms) {
  const failed = { state: "failed", ...terms };
  const found = await get("/jobs/matches", conditions(failed)).catch(() => null);
  location.hash = `/jobs?${new URLSearchParams(found?.total === 0 ? terms : failed)}`;
}

/**
 * @param {number} jobs
 * @param {string | undefined} queue
 */
function pastDeadlineLink(jobs, queue) {
  const text = `${many(jobs, "job")} cancelled by a deadline`;
  // Observers can't search, and all cancelled jobs would be more than the text says.
  if (areValuesHidden()) return text;
  const filter = { state: "cancelled", search: "JobDeadlineExceeded", ...(queue && { queue }) };
  return link(`/jobs?${new URLSearchParams(filter)}`, text);
}

/**
 * A note for the top of another page, while open failures wait for someone.
 * @param {import("../app.js").Page} page
 */
export function failuresNote(page) {
  const node = el("div", {});
  const { queue } = page.query;
  const load = async () => {
    // That page says it when the node does not answer.
    const { failures, unlisted } = await get("/failures", { queue }, page.signal).catch(
      () => NO_GROUPS,
    );
    const jobs = failures.reduce((sum, one) => sum + (one.silence ? 0 : one.count), unlisted);
    const there = link(queue ? `/failures?queue=${part(queue)}` : "/failures", "Open the inbox");
    const what = failures.some((one) => one.held && !one.silence)
      ? "failed or held job"
      : "failed job";
    const text = `${many(jobs, what)} ${jobs === 1 ? "needs" : "need"} attention`;
    refresh(node, jobs > 0 && el("div", { class: "note bad row" }, text, there));
  };
  page.every(EVERY_MS, paced(load));
  return node;
}

/** @param {api.FailureGroup} group */
function viewOf({ dismissed, silence }) {
  return dismissed ? "dismissed" : silence === null ? "open" : "silenced";
}

/**
 * @param {Page} page
 * @param {(terms: Record<string, string>, line: string) => unknown} go
 */
function searchForm({ query }, go) {
  const input = searchInput(query, "Search payloads and errors");
  input.ariaLabel = input.placeholder;
  /** @param {Event} event */
  const onsubmit = (event) => {
    event.preventDefault();
    const terms = termsOf(input);
    if (terms !== null) go(terms, input.value.trim());
  };
  return !areValuesHidden() && el("form", { role: "search", onsubmit }, input);
}

/**
 * @param {api.FailureGroup} group
 * @param {After} after
 */
function groupRow(group, after) {
  const { id, error, name, queue, location, silence } = group;
  const href = `/failures/${part(id)}`;
  const title = [
    group.held && [heldBadge(), " "],
    group.retrying && [badge("retrying"), " "],
    error === null ? el("b", {}, "Failed") : errorTitle(error, 400),
  ];
  const where = [
    name,
    `queue ${queue}`,
    location,
    tenantsText(group),
    !isOfFewTenants(group) && workersText(group),
    silence && `silenced until ${clock(silence.until)}`,
    silence?.note,
  ];
  return {
    href,
    key: id,
    name: firstChars(errorText(error), 80),
    cells: [
      [link(href, title, { class: "error-title" }), excerpt(where.filter(Boolean).join(" · "), {})],
      el("b", {}, count(group.count)),
      moment(group.firstAt),
      moment(group.lastAt),
      actions([group], after),
    ],
  };
}

/**
 * @param {api.FailureGroup} group
 * @param {import("../parts/job_actions.js").Command} command
 */
function takes(group, command) {
  if (group.held) return heldTakes(group, command);
  if (group.retrying) return command === "run" || command === "cancel";
  return command === "retry" || command === (group.dismissed ? "restore" : "dismiss");
}

/**
 * The buttons for whole groups, or for those of their jobs that match `filter`.
 * @param {api.FailureGroup[]} groups
 * @param {After} after
 * @param {{suffix?: string, filter?: Record<string, string>}} [options]
 */
function actions(groups, after, { suffix = "", filter = {} } = {}) {
  const [{ silence }] = groups;
  /** @param {string} label @param {() => Promise<boolean>} work */
  const offer = (label, work) => button(label, () => after(work()), { needs: "write" });
  const commands = GROUP_COMMANDS.map(
    (command) => {
      const able = groups.filter((group) => takes(group, command));
      if (able.length === 0) return null;
      const which = able.length > 1
        ? `Jobs from ${able.length} failure groups.`
        : firstChars(errorText(able[0].error), 300);
      /** @type {import("../parts/job_actions.js").Filter[]} */
      const filters = able.map(({ id, held, retrying }) => ({
        failure: id,
        ...(!held && !retrying && { state: "failed" }),
        ...filter,
      }));
      const verb = command === "accept" && suffix === "" ? "Accept" : COMMANDS[command].verb;
      return offer(`${verb}${suffix}…`, () => actOn(command, { filters, which }));
    },
  );
  const quiet = () =>
    askSilence(`Silence ${many(groups.length, "error")}`, {
      text: "Jobs that fail this way raise no alert, and are listed under Silenced.",
      silence,
      submit: (body) =>
        Promise.all(groups.map(({ id }) => post(`/failures/${part(id)}/silence`, body))),
    });
  return [commands, offer(silence === null ? "Silence…" : "Change silence…", quiet)];
}

/** @param {import("../app.js").Page} page */
export function failurePage(page) {
  const [id] = page.params;
  const filter = filterOf(page.query.search);
  const { search = "" } = filter;
  const isWhole = Object.keys(filter).length === 0;
  const buttons = el("div", { class: "row" });
  const head = page.head("Failure", buttons);
  const about = el("div", {}, loading(3));
  const gone = el("div", {}, loading(2));
  const load = async () => {
    try {
      const { total } = await get("/jobs/matches", { failure: id }, page.signal);
      const group = total > 0 && await get(`/failures/${part(id)}`, {}, page.signal);
      if (group) refresh(head.children[0], `${group.error?.name ?? "Failure"} in ${group.name}`);
      const suffix = isWhole ? " all" : " matching";
      refresh(buttons, group && actions([group], (work) => list.after(work), { suffix, filter }));
      refresh(about, group && groupCard(group));
      refresh(gone, group ? loading(2) : await whereabouts(id, page.signal));
    } catch (error) {
      if (!page.signal.aborted) showFailure(about, error, load);
    }
  };
  /** @type {JobList} */
  const list = new JobList(page, {
    filter: () => ({ failure: id, ...filter }),
    columns: jobColumns(id),
    cells: (job) => [
      link(`/jobs/${part(job.id)}`, job.id),
      [
        !job.valuesHidden && excerpt(JSON.stringify(job.payload), { search, kind: "mono strong" }),
        excerpt(errorText(job.error), { search, kind: "error" }),
      ],
      job.latestAttempt,
      moment(job.finishedAt ?? job.heldSince ?? job.attempts.at(-1)?.finishedAt ?? null),
      job.state === "failed" &&
      button("Edit and retry…", () => list.after(editAndRunAgain(job.id)), {
        needs: "write values",
      }),
    ],
    none: () => isWhole ? gone : empty("No job matches", inboxLink()),
    changed: load,
  });
  const bar = el(
    "div",
    { class: "list-bar apart" },
    el("h2", {}, "Jobs"),
    searchForm(page, (_, search) => page.filter({ search })),
  );
  show(page.view, crumb("/failures", "Failures"), head, about, bar, list.node);
  page.every(EVERY_MS, load);
}

function inboxLink() {
  return link("/failures", "Back to the inbox");
}

/**
 * What stands in place of an empty group's jobs. Those that were dismissed, restored or retried may be in another
 * group of the same error.
 * @param {string} id
 * @param {AbortSignal} signal
 */
async function whereabouts(id, signal) {
  const error = id.split("~", 2).join("~");
  const links = await Promise.all(
    Object.entries(GROUP_SUFFIXES).map(async ([kind, suffix]) => {
      const failure = error + suffix;
      const total = failure === id ? 0 : (await get("/jobs/matches", { failure }, signal)).total;
      const text = `Show ${many(total, `${kind} job`)}`;
      return total > 0 && [link(`/failures/${part(failure)}`, text), " · "];
    }),
  );
  const title = links.some(Boolean)
    ? "The jobs with this error are listed elsewhere"
    : "No job is left with this error";
  return empty(title, links, inboxLink());
}

/**
 * The conditions of a search box's line. One with a wrong term, which only an edited address has, is all text.
 * @param {string} [line]
 */
function filterOf(line = "") {
  try {
    return conditions(parseQuery(line));
  } catch {
    return { search: line };
  }
}

/** @param {api.FailureGroup} group */
function groupCard({ error, name, queue, location, silence, ...group }) {
  const stacks = [];
  for (let one = error; one; one = one.cause ?? null) stacks.push(one.stack ?? errorText(one));
  return card(
    group.dismissed ? "Latest error, dismissed" : "Latest error",
    {},
    el(
      "div",
      { class: "stack" },
      group.held && heldNote({ error }),
      group.retrying && el("p", { class: "note" }, "These jobs wait for their next attempt."),
      el("p", { class: "note bad error-text" }, el("bdi", {}, error?.message || errorText(error))),
      facts([
        ["Jobs", count(group.count)],
        ["Handler", link(`/handlers/${part(name)}`, name)],
        ["Thrown at", location && el("code", {}, location)],
        ["Queue", link(`/jobs?queue=${part(queue)}`, queue)],
        ["Tenants", tenantLinks({ ...group, queue, name })],
        ["Workers", workerLinks(group)],
        ["First", fullMoment(group.firstAt)],
        ["Last", fullMoment(group.lastAt)],
        ["Silenced until", silence && [clock(silence.until), el("small", {}, silence.note)]],
      ]),
      error?.stack &&
        el(
          "details",
          { class: "trace" },
          el("summary", {}, "Stack trace"),
          plainText(stacks.join("\nCaused by: "), "Stack trace"),
        ),
    ),
  );
}

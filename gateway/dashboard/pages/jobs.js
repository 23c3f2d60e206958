/**
 * Jobs: the list, with its filters in the address, and what can be done with all that match.
 * @module
 */
import { part } from "../api.js";
import { badge, button, editorLink, el, empty, link, show } from "../parts/dom.js";
import { moment, span } from "../parts/format.js";
import { actOn } from "../parts/job_actions.js";
import { conditions, filterBar } from "../parts/job_filter.js";
import { errorText, excerpt, JobList } from "../parts/job_list.js";
import { savedViewsBar } from "../browse/saved_views.js";
import { stateTabs } from "../browse/state_tabs.js";

const COLUMNS = [
  { label: "Job", kind: "lead full fill" },
  { label: "State", kind: "bare" },
  { label: "Queue", kind: "brief" },
  { label: "Id", kind: "mono bare brief" },
  { label: "Attempt", kind: "num minor" },
  { label: "Took", kind: "num minor" },
  { label: "Due", kind: "minor" },
  { label: "Created", kind: "full" },
];

/** @param {import("../app.js").Page} page */
export function jobsPage(page) {
  const filter = () => conditions(page.query);
  const tabs = stateTabs(page);
  const list = new JobList(page, {
    filter,
    columns: COLUMNS,
    cells: (job) => cellsOf(job, page.query.search),
    none: () => none(page),
    changed: tabs.load,
  });
  const act = (command) => () => {
    const words = Object.entries(filter()).map(([key, value]) => `${key} = ${value}`).join(", ");
    const which = words === "" ? "There is no filter: this means every job." : `Filter: ${words}.`;
    return list.after(actOn(command, { filters: [filter()], which }));
  };
  const actions = [
    button("Retry matching…", act("retry"), { needs: "write" }),
    button("Cancel matching…", act("cancel"), { kind: "danger", needs: "write" }),
  ];
  show(
    page.view,
    page.head(
      "Jobs",
      actions,
      editorLink("/import", "Import"),
      editorLink("/new/job", "New job", "primary"),
    ),
    filterBar(page),
    el("div", { class: "row list-bar" }, tabs.node, savedViewsBar(page)),
    list.node,
  );
}

function none({ query }) {
  return Object.keys(query).length > 0
    ? empty("No job matches", link("/jobs", "Clear the filter"))
    : empty(
      "No jobs yet",
      "Submit one with ",
      el("code", {}, "POST /job"),
      "; the ",
      el("a", { href: "docs" }, "documentation"),
      " shows how.",
    );
}

function cellsOf(job, search) {
  const end = job.finishedAt ?? (job.state === "running" ? new Date().toISOString() : null);
  const took = job.startedAt !== null && end !== null
    ? span(new Date(end).getTime() - new Date(job.startedAt).getTime())
    : "–";
  return [
    [
      link(`/jobs/${part(job.id)}`, job.name),
      job.error && excerpt(errorText(job.error), { search, kind: "error" }),
      (search || job.error === null) && job.payload !== null &&
      excerpt(JSON.stringify(job.payload), { search, kind: "mono" }),
    ],
    badge(job.state),
    job.queue,
    job.id,
    `${job.attempt} of ${job.maxAttempts}`,
    took,
    moment(job.runAt),
    moment(job.createdAt),
  ];
}

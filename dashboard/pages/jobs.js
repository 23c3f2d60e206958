/**
 * Jobs: the list, with its filters in the address, and what can be done with all that match.
 * @module
 */
import { part } from "../api.js";
import { rerunMany } from "../forms/rerun_many.js";
import { button, editorLink, el, empty, link, show } from "../parts/dom.js";
import { actOn } from "../parts/job_actions.js";
import { errorText } from "../parts/job_error.js";
import { conditions, filterChips, filterForm } from "../parts/job_filter.js";
import { listSummary } from "../parts/job_items.js";
import { excerpt, JobList } from "../parts/job_list.js";
import { waitSummary } from "../parts/job_waits.js";
import { phoneToggle } from "../parts/phone_toggle.js";
import { savedViewsBar } from "../browse/saved_views.js";
import { stateTabs } from "../browse/state_tabs.js";
import { waitLinks } from "../browse/wait_links.js";
import { chooseColumns, chosenColumns } from "../browse/job_columns.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */
/** @import { Command } from "../parts/job_actions.js" */

/** @param {import("../app.js").Page} page */
export function jobsPage(page) {
  const filter = () => conditions(page.query);
  const tabs = stateTabs(page);
  const waits = waitLinks(page, page.query);
  const list = new JobList(page, {
    filter,
    ...layout(page.query),
    none: () => none(page),
    changed: () => Promise.all([tabs.load(), waits.load()]),
  });
  const matching = () => {
    const words = Object.entries(filter()).map(([key, value]) => `${key} = ${value}`).join(", ");
    const which = words === "" ? "There is no filter: this means every job." : `Filter: ${words}.`;
    return { filters: [filter()], which };
  };
  /** @param {Command} command */
  const act = (command) => () => list.after(actOn(command, matching()));
  const actions = el(
    "div",
    { id: "job-actions", class: "row" },
    page.query.state === "retrying"
      ? button("Start matching…", act("run"), { needs: "write" })
      : button("Retry matching…", act("retry"), { needs: "write" }),
    button("Rerun matching…", () => list.after(rerunMany(matching())), { needs: "write" }),
    button("Cancel matching…", act("cancel"), { kind: "danger", needs: "write" }),
    button("Delete matching…", act("purge"), { kind: "danger", needs: "write" }),
    editorLink("/import", "Import"),
    editorLink("/new/job", "New job", "primary"),
  );
  const columns = button("Columns…", async () => {
    await chooseColumns();
    list.setColumns(layout(page.query));
  });
  const { cursor: _, before: __, ...query } = page.query;
  const hideChildren = query.level === undefined &&
    button("Hide child jobs", () => page.filter({ ...query, level: "top" }));
  const form = filterForm(page);
  const views = el(
    "div",
    { id: "job-views", class: "row" },
    hideChildren,
    savedViewsBar(page),
    columns,
  );
  show(
    page.view,
    page.head(
      "Jobs",
      phoneToggle("Filters", [form, views]),
      phoneToggle("Actions", [actions], { needs: "write" }),
      actions,
    ),
    form,
    filterChips(page),
    el("div", { class: "row list-bar" }, tabs.node, views),
    waits.node,
    list.node,
  );
}

/** @param {Page} page */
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

/**
 * @param {Record<string, string>} query
 * @returns {Pick<import("../parts/job_list.js").Options, "columns" | "cells">}
 */
function layout({ search, where }) {
  const chosen = chosenColumns();
  return {
    columns: [{ label: "Job", kind: "lead full fill" }, ...chosen],
    cells: (job) => [leadOf(job, { search, where }), ...chosen.map(({ of }) => of(job) ?? "–")],
  };
}

/**
 * @param {api.Job} job
 * @param {{search?: string, where?: string}} filter
 */
function leadOf(job, { search, where }) {
  const summary = waitSummary(job);
  return [
    link(`/jobs/${part(job.id)}`, job.name),
    listSummary(job),
    summary !== null && excerpt(summary, { kind: job.finishedAt === null ? "" : "error" }),
    job.error && excerpt(errorText(job.error), { search, kind: "error" }),
    (search || where || job.error === null) && !job.valuesHidden && job.payload !== null &&
    excerpt(JSON.stringify(job.payload), { search, kind: "mono" }),
  ];
}

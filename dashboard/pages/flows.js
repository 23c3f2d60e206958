/**
 * Flows: the list, and one flow as a graph.
 * @module
 */
import { call, get, part, post } from "../api.js";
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
import { colourOf, graph, legend } from "../parts/flow_graph.js";
import { count, fullMoment, many, moment, span } from "../parts/format.js";
import { readTimedJobs, TIMED_MAX, timelineCells } from "../browse/flow_timeline.js";
import { errorText } from "../parts/job_error.js";
import { excerpt } from "../parts/job_list.js";
import { stateOf } from "../parts/job_waits.js";
import { Zoom } from "../browse/zoom.js";
import { pausedUntil } from "../history/pace.js";

/** @import * as api from "../api_types.ts" */
/** @import { Page } from "../app.js" */

/**
 * A flow records only that a job was created and how it ended, and not what a later retry made of it. `shown` is the
 * job's own state, where that was read.
 * @typedef {api.FlowJob & {shown: string}} ShownJob
 */

const LIMIT = 50;
const EVERY_MS = 3_000;
const ENDS = ["completed", "failed", "cancelled"];
const STATES = ["running", "completed", "failed", "cancelling", "cancelled"];

/** @param {Page} page */
export function flowsPage(page) {
  const { query } = page;
  const list = el("div", {}, loading());
  const pager = el("nav", { class: "pager", "aria-label": "Pages of flows" });
  const state = select([["", "Any"], ...STATES.map((one) => [one, one])], query.state ?? "", {
    onchange: () => page.filter({ state: state.value }),
  });
  const id = el("input", {
    type: "search",
    placeholder: "Flow id, then Enter",
    "data-search": true,
  });
  /** @param {Event} event */
  const open = (event) => {
    event.preventDefault();
    if (id.value.trim() !== "") location.hash = `/flows/${part(id.value.trim())}`;
  };
  show(
    page.view,
    page.head("Flows", editorLink("/new/flow", "New flow", "primary")),
    el("form", { class: "filters few", onsubmit: open }, field("Id", id), field("State", state)),
    list,
    pager,
  );
  const load = async () => {
    try {
      const { flows, cursor } = await get("/flows", { ...query, limit: LIMIT }, page.signal);
      refresh(
        list,
        flows.length === 0
          ? empty("No flows found", "A flow is a set of jobs with dependencies.")
          : flowsTable(flows),
      );
      refresh(pager, pagerOf(page, many(flows.length, "flow"), cursor));
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
    }
  };
  page.live(EVERY_MS, load);
}

/** @param {readonly api.FlowSummary[]} flows */
function flowsTable(flows) {
  const columns = [
    { label: "Flow", kind: "lead" },
    { label: "State", kind: "bare" },
    { label: "Done", kind: "num" },
    { label: "Failed", kind: "num" },
    { label: "Jobs", kind: "num" },
    { label: "Created" },
    { label: "Ended" },
  ];
  return table(
    "Flows",
    columns,
    flows.map((flow) => {
      const href = `/flows/${part(flow.id)}`;
      const { counts } = flow;
      return {
        href,
        key: flow.id,
        cells: [
          link(href, flow.id),
          badge(flow.state),
          count(counts.completed),
          count(counts.failed),
          count(counts.total),
          moment(flow.createdAt),
          moment(flow.endedAt),
        ],
      };
    }),
  );
}

/** @param {Page} page */
export function flowPage(page) {
  const [id] = page.params;
  const zoom = new Zoom();
  /** @type {string | null} */
  let drawn = null;
  /** @type {Map<string, api.Job>} */
  let timed = new Map();
  /** The flow as it was when its jobs were read. @type {api.Flow | undefined} */
  let timedFlow;
  let nextMs = 0;
  const load = async () => {
    try {
      const flow = await get(`/flow/${part(id)}`, {}, page.signal);
      const beganMs = Date.now();
      if (flow.jobs.length <= LIMIT || flow.state !== timedFlow?.state || beganMs >= nextMs) {
        [timed, timedFlow] = [await readTimedJobs(flow, page.signal), flow];
        nextMs = pausedUntil(beganMs);
      }
      const jobs = flow.jobs.map((job, at) => {
        const run = job.state === timedFlow?.jobs[at]?.state && timed.get(job.jobId ?? "");
        return { ...job, shown: run && !run.upfront?.waiting ? stateOf(run) : job.state };
      });
      const runs = [...timed.values()].map(({ version, waiting }) => [version, waiting]);
      const now = JSON.stringify([flow.version, flow.warnings, runs]);
      if (now === drawn) return;
      drawn = now;
      draw(page, flow, { jobs, timed, load, zoom });
    } catch (error) {
      drawn = null;
      if (!page.signal.aborted) showFailure(page.view, error, load);
    }
  };
  show(page.view, page.head(id), loading());
  page.live(EVERY_MS, load);
}

/**
 * @param {Page} page
 * @param {api.Flow} flow
 * @param {{jobs: ShownJob[], timed: Map<string, api.Job>, load: () => unknown, zoom: Zoom}} options
 */
function draw(page, flow, { jobs, timed, load, zoom }) {
  const head = page.head(flow.id, actions(flow, load));
  head.children[0].after(badge(flow.state));
  head.prepend(crumb("/flows", "Flows"));
  const counts = Map.groupBy(jobs, ({ shown }) => shown);
  const details = facts([
    ["Jobs", count(jobs.length)],
    ...[...counts].sort(([one], [other]) => one.localeCompare(other)).map((
      [state, { length }],
    ) => /** @type {[string, string]} */ ([
      state[0].toUpperCase() + state.slice(1),
      count(length),
    ])),
    ["Created", fullMoment(flow.createdAt)],
    ["Ended", flow.endedAt && fullMoment(flow.endedAt)],
    ["Took", flow.endedAt && span(Date.parse(flow.endedAt) - Date.parse(flow.createdAt))],
    ["Run", String(flow.run)],
    [
      "Callback",
      flow.callbackJobId && link(`/jobs/${part(flow.callbackJobId)}`, flow.callbackJobId),
    ],
  ]);
  const body = () =>
    el(
      "div",
      { class: "stack" },
      card("Details", { aside: link(`/jobs?flowId=${part(flow.id)}`, "Show jobs") }, details),
      graphCard(jobs, zoom),
      jobsCard(flow, jobs, timed),
    );
  keepingPlace(page.view, () => show(page.view, head, body()));
}

/**
 * @param {ShownJob[]} jobs
 * @param {Zoom} zoom
 */
function graphCard(jobs, zoom) {
  const drawing = graph(jobs.map((job) => ({ ...job, state: job.shown })));
  if (!(drawing instanceof SVGSVGElement)) return card("Graph", {}, drawing);
  const aside = el("div", { class: "row" }, legend(jobs), zoom.controls);
  return card("Graph", { aside }, zoom.draw(drawing));
}

/**
 * @param {api.Flow} flow
 * @param {ShownJob[]} jobs
 * @param {Map<string, api.Job>} timed
 */
function jobsCard(flow, jobs, timed) {
  const columns = [
    { label: "Key", kind: "lead" },
    { label: "State", kind: "bare" },
    { label: "Job", kind: "full" },
    { label: "After", kind: "wrap" },
    { label: "Timeline", kind: "full bare" },
    { label: "Duration", kind: "num" },
  ];
  const rows = jobs.map((job) => {
    const href = job.jobId === null ? null : `/jobs/${part(job.jobId)}`;
    const run = job.jobId === null ? undefined : timed.get(job.jobId);
    const error = job.error ?? run?.error;
    const cells = [
      href === null ? job.key : link(href, job.key),
      badge(job.shown, colourOf(job.shown)),
      [
        job.name,
        error && excerpt(errorText(error), { kind: "error" }),
        run?.waiting && excerpt(run.waiting.detail, {}),
        ENDS.includes(job.state) && job.shown !== job.state &&
        excerpt(`The flow still counts it as ${job.state}`, {}),
      ],
      job.dependsOn.map(({ key }) => key).join(", ") || "–",
      ...timelineCells(run, flow),
    ];
    return { href, key: job.key, cells };
  });
  const aside = rows.length > TIMED_MAX && el("span", {}, `Timings of the latest ${TIMED_MAX}`);
  return card("Jobs", { aside }, table("Jobs of the flow", columns, rows));
}

/**
 * @param {api.Flow} flow
 * @param {() => unknown} load
 */
function actions(flow, load) {
  const path = /** @type {const} */ (`/flow/${part(flow.id)}`);
  const cancel = async () => {
    const agreed = await ask("Cancel this flow?", {
      text: "Running jobs are stopped and no further jobs start, including compensations.",
      confirm: "Cancel the flow",
      cancel: "Keep the flow",
      kind: "danger",
    });
    if (agreed !== null) await act(() => call("DELETE", path), "Cancelled", load);
  };
  const retry = async () => {
    const { warnings = [] } = await post(`${path}/retry`);
    for (const text of warnings) toast(`Warning: ${text}`, "bad");
  };
  return [
    ["failed", "cancelled"].includes(flow.state) && !flow.upfront
      ? button("Retry", () => act(retry, "The flow will run again", load), {
        kind: "primary",
        needs: "write",
      })
      : null,
    flow.state === "running" ? button("Cancel…", cancel, { kind: "danger", needs: "write" }) : null,
  ];
}

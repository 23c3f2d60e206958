/**
 * Queues: what waits and runs in each, its limits, and how much of them is in use.
 * @module
 */
import { call, get, part } from "../api.js";
import {
  canBeReset,
  editLimits,
  editTenantLimits,
  paceText,
  rateText,
  resetLimits,
} from "../forms/queue_limits.js";
import { formDialog } from "../forms/form.js";
import {
  act,
  badge,
  button,
  el,
  empty,
  link,
  loading,
  refresh,
  show,
  showFailure,
  table,
  toast,
} from "../parts/dom.js";
import { count, many } from "../parts/format.js";
import { pauseNotes } from "../parts/pause_notes.js";
import { lengthField, pauseAllButton, resumedText } from "../parts/pauses.js";
import { Tenants } from "../parts/tenants.js";
import { filterOfState } from "../browse/job_query.js";
import { countOfState } from "../browse/state_tabs.js";
import { backlogsCard } from "../history/backlogs.js";
import { queueActivity } from "../history/queue_activity.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
const NO_JOBS = {
  running: 0,
  pending: 0,
  retrying: 0,
  scheduled: 0,
  completed: 0,
  failed: 0,
  cancelled: 0,
};
const STATES =
  /** @type {const} */ (["running", "pending", "retrying", "scheduled", "waiting", "failed"]);
const COLUMNS = [
  { label: "Queue", kind: "lead" },
  { label: "State", kind: "bare" },
  { label: "Last hour", kind: "full bare" },
  ...STATES.map((state) => ({ label: state[0].toUpperCase() + state.slice(1), kind: "num" })),
  { label: "Limits", kind: "wrap" },
  { label: "Change", kind: "full bare" },
];

/** @param {import("../app.js").Page} page */
export function queuesPage(page) {
  const list = el("div", { class: "stack" }, loading());
  const activity = queueActivity(page, () => load());
  const backlogs = backlogsCard(page);
  const tenants = new Tenants(page.signal, () => load());
  const add = button("New queue…", () => editLimits(null).then(load), { needs: "admin" });
  show(
    page.view,
    page.head("Queues", [pauseAllButton(() => load()), add]),
    el("div", { class: "stack queues" }, backlogs.node, list),
  );
  /** @type {Pick<api.Queues, "queues"> & api.Pauses & {counts: api.JobCounts, waiting: api.JobCounts}} the latest answers */
  let shown;
  const draw = () => {
    const { queues, pauses, counts, waiting } = shown;
    const rows = queues.map((settings) =>
      row(settings.name, {
        states: { ...NO_JOBS, ...counts.queues[settings.name] },
        waiting: waiting.queues[settings.name]?.scheduled ?? 0,
        settings,
        activity,
        tenants,
        load,
      })
    );
    refresh(
      list,
      pauseNotes(
        pauses.filter(({ kind, until }) => (kind !== "queue" || until) && kind !== "worker"),
        load,
      ),
      rows.length === 0
        ? empty("No queues yet", "A queue appears with its first job or limit.")
        : table("Queues", COLUMNS, rows),
      tenants.card(queues, pauses),
    );
  };
  const load = async () => {
    try {
      const [{ queues }, { pauses }, counts, waiting] = await Promise.all([
        get("/queues", {}, page.signal),
        get("/pauses", {}, page.signal),
        get("/jobs/counts", {}, page.signal),
        get("/jobs/counts", { waitingFor: "any" }, page.signal),
      ]);
      shown = { queues, pauses, counts, waiting };
      backlogs.follow(queues);
      draw();
      // Counting may take a moment, and the queues don't wait for it.
      if (await tenants.update() && document.querySelector("dialog[open]") === null) draw();
    } catch (error) {
      if (!page.signal.aborted) showFailure(list, error, load);
    }
  };
  page.live(EVERY_MS, load);
}

/**
 * @param {string} name
 * @param {{states: typeof NO_JOBS, waiting: number, settings: api.Queue, activity: (queue: string) => HTMLElement, tenants: Tenants, load: () => unknown}} options
 */
function row(name, { states, waiting, settings, activity, tenants, load }) {
  const counts = STATES.map((state) =>
    link(
      `/jobs?${new URLSearchParams({ queue: name, ...filterOfState(state) })}`,
      // The two counts are not of the same instant.
      count(Math.max(0, countOfState(state, { states, waiting }))),
    )
  );
  return {
    key: name,
    cells: [
      link(`/jobs?queue=${part(name)}`, name, { class: "queue-name" }),
      stateBadge(settings),
      activity(name),
      ...counts,
      limits(settings),
      el("div", { class: "row commands" }, changes(settings, tenants, load)),
    ],
  };
}

/** @param {api.Queue} settings */
function stateBadge({ paused, pausedBy, cooldownUntil }) {
  if (paused || pausedBy) return badge("paused");
  return cooldownUntil ? badge("cooldown", "paused") : badge("active");
}

/**
 * What is in use of each limit.
 * @param {api.Queue} settings
 */
function limits(settings) {
  const {
    concurrency,
    rate,
    weight,
    perKey,
    keys = {},
    namespaceSlots = {},
    inUse,
    warnings = [],
  } = settings;
  const limitedKeys = Object.keys(keys).length;
  const each = [
    perKey.ordered ? "in order" : null,
    perKey.concurrency === null ? null : `${count(perKey.concurrency)} at once`,
    perKey.rate === null ? null : rateText(perKey.rate),
  ].filter((one) => one !== null);
  if (each.length > 0 && perKey.inherit) each.push("with its children");
  const all = [
    concurrency !== null && use(inUse.running, concurrency, " at once"),
    rate !== null && use(inUse.starts ?? 0, rate.limit, ` ${paceText(rate)}`),
    each.length > 0 && el("div", {}, `Per tenant: ${each.join(", ")}`),
    limitedKeys > 0 && el("div", {}, `Own limits for ${many(limitedKeys, "tenant")}`),
    ...Object.entries(namespaceSlots)
      .map(([name, slots]) => el("div", {}, `Namespace ${name}: ${count(slots)} at once`)),
    settings.hasTenantLimits && el("div", {}, link("/tenants", "Tenants' limits")),
  ];
  return [
    all.some(Boolean) ? all : el("span", { class: "muted" }, "no limit"),
    weight !== undefined && el("div", {}, `Weight: ${weight}`),
    warnings.map((title) => el("div", { title }, badge("overrides cluster.json", "warning"))),
  ];
}

/**
 * @param {number} used
 * @param {number} limit
 * @param {string} more
 */
function use(used, limit, more) {
  const bar = el("i", {});
  bar.style.width = `${Math.min(100, used / limit * 100)}%`;
  const meter = el("div", { class: used >= limit ? "meter full" : "meter" }, bar);
  return el("div", { class: "use" }, `${count(used)} of ${count(limit)}${more}`, meter);
}

/**
 * @param {api.Queue} settings
 * @param {Tenants} tenants
 * @param {() => unknown} load
 */
function changes(settings, tenants, load) {
  const { name, paused } = settings;
  const pause = async () => {
    const answer = await formDialog(`Pause ${name}?`, {
      text: "The queue starts no jobs until it is resumed. Running jobs continue.",
      fields: lengthField(),
      confirm: "Pause the queue",
      submit: (body) => call("PUT", `/queue/${part(name)}`, { body: { ...body, paused: true } }),
    });
    if (answer) toast(`${name} is paused`);
    load();
  };
  const resume = () =>
    act(
      () => call("PUT", `/queue/${part(name)}`, { body: { paused: false } }),
      resumedText,
      load,
    );
  const needs = "admin";
  return [
    paused
      ? button("Resume", resume, { needs, "aria-label": `Resume ${name}` })
      : button("Pause…", pause, { needs, "aria-label": `Pause ${name}` }),
    button("Limits…", () => editLimits(settings).then(load), {
      needs,
      "aria-label": `Limits of ${name}`,
    }),
    button(
      "Limit a tenant…",
      () => editTenantLimits(settings, { known: tenants.namesIn(settings) }).then(load),
      {
        needs,
        "aria-label": `Limit a tenant in ${name}`,
      },
    ),
    canBeReset(settings) &&
    button("Reset…", () => resetLimits(settings, load), { needs, "aria-label": `Reset ${name}` }),
  ];
}

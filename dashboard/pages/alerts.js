/**
 * Alerts: what waits for someone, then who is told of what, then what is over.
 * @module
 */
import { get, part, post } from "../api.js";
import { askSilence } from "../forms/alert_forms.js";
import { textField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { pathOf } from "../parts/alert_lines.js";
import { settingsCards } from "../parts/alert_settings.js";
import {
  badge,
  button,
  card,
  el,
  empty,
  link,
  loading,
  pagerOf,
  refresh,
  show,
  showFailure,
  table,
  toast,
} from "../parts/dom.js";
import { clock, count, many, moment } from "../parts/format.js";
import { areValuesHidden } from "../settings.js";

/** @import * as api from "../api_types.ts" */

/** Incidents of a list of their own, and those that are over on the first page. */
const LIMIT = 100;
const PAST_LIMIT = 10;
const EVERY_MS = 5_000;
const SEVERITIES = ["critical", "error", "warning"];
const TITLES = { firing: "Firing", resolved: "Resolved" };

/** @param {import("../app.js").Page} page */
export function alertsPage(page) {
  const view = el("div", { class: "stack" }, loading());
  const { status, cursor } = /** @type {api.Query<"GET", "/alerts">} */ (page.query);
  show(
    page.view,
    page.head(
      "Alerts",
      status &&
        link("/alerts", areValuesHidden() ? "All alerts" : "All alerts, channels and rules"),
    ),
    view,
  );
  const { signal } = page;
  /** @param {api.Alert["status"]} status */
  const only = async (status) => {
    const found = await get("/alerts", { status, cursor, limit: LIMIT }, signal);
    const pager = pagerOf(page, many(found.alerts.length, "incident"), found.cursor);
    return [
      incidents(status, { ...found, cursor: null }, load),
      el("nav", { class: "pager", "aria-label": "Pages of alerts" }, pager),
    ];
  };
  const all = async () => {
    const [firing, past, settings] = await Promise.all([
      get("/alerts", { status: "firing", limit: LIMIT }, signal),
      get("/alerts", { status: "resolved", limit: PAST_LIMIT }, signal),
      areValuesHidden() ? null : readSettings(signal),
    ]);
    return [
      (settings?.rules.length !== 0 || firing.alerts.length > 0) &&
      incidents("firing", firing, load),
      settings && settingsCards(settings, load),
      past.alerts.length > 0 && incidents("resolved", past, load),
    ];
  };
  const load = async () => {
    try {
      refresh(view, await (status ? only(status) : all()));
    } catch (error) {
      if (!page.signal.aborted) showFailure(view, error, load);
    }
  };
  page.every(EVERY_MS, load);
}

/** @param {AbortSignal} signal */
async function readSettings(signal) {
  const [{ channels }, { rules }] = await Promise.all([
    get("/alerts/channels", {}, signal),
    get("/alerts/rules", {}, signal),
  ]);
  return { channels, rules };
}

/**
 * Of those that fire the worst come first, and silenced ones last.
 * @param {api.Alert["status"]} status
 * @param {api.AlertPage} page
 * @param {() => unknown} load
 */
function incidents(status, { alerts, cursor }, load) {
  const isFiring = status === "firing";
  /** @param {api.Alert} one */
  const rank = (one) =>
    SEVERITIES.indexOf(one.severity) + (one.silence === null ? 0 : SEVERITIES.length);
  const sorted = isFiring ? alerts.toSorted((one, other) => rank(one) - rank(other)) : alerts;
  const columns = [
    { label: "Incident", kind: "lead full fill" },
    { label: "Severity", kind: "bare" },
    { label: "Events", kind: "num" },
    { label: isFiring ? "Since" : "Ended" },
    { label: "Notified", kind: "brief" },
    { label: "Actions", kind: "bare full acts" },
  ];
  const aside = cursor !== null && link(`/alerts?status=${status}`, "Show all");
  return card(
    TITLES[status],
    { aside },
    alerts.length === 0
      ? empty(
        isFiring ? "Nothing is firing" : "No incidents",
        "Incidents appear here when a rule applies.",
      )
      : table(TITLES[status], columns, sorted.map((one) => row(one, load))),
  );
}

/**
 * @param {api.Alert} alert
 * @param {() => unknown} load
 */
function row(alert, load) {
  const { id, kind, last, silence } = alert;
  const href = pathOf(alert);
  const title = [
    el("b", {}, kind),
    " ",
    el("bdi", {}, last?.message),
  ];
  const about = [
    ...Object.entries(alert.labels).map((pair) => pair.join(" ")),
    `rule ${alert.rule}`,
    silence && `silenced until ${clock(silence.until)}`,
    silence?.note,
  ].filter(Boolean).join(" · ");
  const told = Object.entries(alert.channels).map(([name, channel]) => delivery(name, channel));
  const quiet = async () =>
    await askSilence("Silence this alert", {
      text:
        `${kind} of ${alert.rule}: no notifications are sent for a while, except when it is resolved.`,
      silence,
      submit: (body) => post(`/alerts/${part(id)}/silence`, body),
    }) && load();
  return {
    key: id,
    href,
    cells: [
      [
        link(href, title, { class: "error-title" }),
        el("div", { class: "excerpt", title: about }, about),
      ],
      badge(alert.severity, alert.status === "firing" && silence === null ? alert.severity : ""),
      count(alert.count),
      moment(alert.resolvedAt ?? alert.openedAt),
      told.length === 0 ? el("span", { class: "muted" }, "Nobody") : told,
      alert.status === "firing" && [
        button("Silence…", quiet, { "aria-label": `Silence ${id}`, needs: "write" }),
        button("Close…", () => close(alert, load), { "aria-label": `Close ${id}`, needs: "write" }),
      ],
    ],
  };
}

/**
 * How far an incident's notification to one channel is.
 * @param {string} name
 * @param {api.Alert["channels"][string]} channel
 */
function delivery(name, { state, error, jobId }) {
  const text = `${name}: ${state}`;
  return el(
    "div",
    {},
    jobId ? link(`/jobs/${part(jobId)}`, text) : text,
    error && el("div", { class: "excerpt error", title: error }, error),
  );
}

/**
 * @param {api.Alert} alert
 * @param {() => unknown} load
 */
async function close(alert, load) {
  const closed = await formDialog("Close this alert?", {
    text:
      `${alert.kind} of ${alert.rule}: its channels are notified that it is closed. Use this for an alert that can't resolve itself, such as that of a removed node.`,
    fields: textField("Why (optional)", "note", { maxlength: 500 }),
    confirm: "Close",
    submit: (body) => post(`/alerts/${part(alert.id)}/close`, body),
  });
  if (closed !== null) toast("Closed");
  await load();
}

/**
 * App: the frame around every page: the sidebar, routes, theme, the key.
 *
 * Intuition: the address after `#` is the state: path and filters. A page is a function that gets a
 * place to draw in and a signal that ends it; nothing of it outlives its signal.
 * @module
 */
import { get, setKeyPrompt, signedIn } from "./api.js";
import { clockOffsetMs } from "./clock_offset.js";
import { button, el, failure, find, loading, mustFind, show } from "./parts/dom.js";
import { refreshMoments, span, timesSelect } from "./parts/format.js";
import {
  closedPage,
  closedSearch,
  groupWarningNote,
  hiddenValuesNote,
} from "./parts/hidden_values.js";
import { listenToKeys, showHelp } from "./keyboard.js";
import { listen, onStreamState } from "./live.js";
import { markCurrent, navigation } from "./navigation.js";
import { newFlowPage } from "./editors/flow_editor.js";
import { importPage } from "./editors/import_page.js";
import { newJobPage } from "./editors/job_editor.js";
import { editSchedulePage, newSchedulePage } from "./editors/schedule_editor.js";
import { calendarPage, calendarsPage } from "./pages/calendars.js";
import { alertsPage } from "./pages/alerts.js";
import { clusterPage } from "./pages/cluster.js";
import { connectionsPage } from "./pages/connections.js";
import { failurePage, failuresPage } from "./pages/failures.js";
import { flowPage, flowsPage } from "./pages/flows.js";
import { handlerPage } from "./pages/handler.js";
import { handlersPage } from "./pages/handlers.js";
import { jobPage } from "./pages/job.js";
import { jobsPage } from "./pages/jobs.js";
import { keysPage } from "./pages/keys.js";
import { overviewPage } from "./pages/overview.js";
import { pausesPage } from "./pages/pauses.js";
import { tenantsPage } from "./pages/tenants.js";
import { queuesPage } from "./pages/queues.js";
import { schedulePage, schedulesPage } from "./pages/schedules.js";
import { webhooksPage } from "./pages/webhooks.js";
import { workersPage } from "./pages/workers.js";
import {
  areValuesHidden,
  groupWarnings,
  keyLacks,
  settings,
  settingsOfNewKey,
} from "./settings.js";
import { askWho, signOff } from "./sign_in.js";
import { goTo } from "./browse/go_to.js";

/** @import * as api from "./api_types.ts" */
/** @import { Child } from "./parts/dom.js" */
/** @import { StreamState } from "./api.js" */

/**
 * What a page is given: its address, where it draws, and when it is over.
 * @typedef {object} Page
 * @property {string} path
 * @property {Record<string, string>} query
 * @property {string[]} params the parts of the path that vary
 * @property {HTMLElement} view
 * @property {AbortSignal} signal aborted when the page is left
 * @property {(title: string, ...aside: Child[]) => HTMLElement} head a heading, and what stands beside it
 * @property {(next: Record<string, string | null | undefined>, options?: {replace?: boolean}) => void} filter goes to
 *   the same page with these filters; empty ones are left out
 * @property {(ms: number, work: () => unknown) => void} every calls `work` now and every `ms` while the page is open
 *   and seen; one at a time
 * @property {(ms: number, work: () => unknown, soonMs?: number) => void} live the same, and within `soonMs` after
 *   anything happens to a job
 */

/** @type {[pattern: RegExp, page: (page: Page) => void, section: string][]} */
const ROUTES = [
  [/^\/$/, overviewPage, "/"],
  [/^\/jobs$/, jobsPage, "/jobs"],
  [/^\/jobs\/([^/]+)$/, jobPage, "/jobs"],
  [/^\/failures$/, failuresPage, "/failures"],
  [/^\/failures\/([^/]+)$/, failurePage, "/failures"],
  [/^\/schedules$/, schedulesPage, "/schedules"],
  [/^\/schedules\/([^/]+)$/, schedulePage, "/schedules"],
  [/^\/schedules\/([^/]+)\/edit$/, editSchedulePage, "/schedules"],
  [/^\/new\/schedule$/, newSchedulePage, "/schedules"],
  [/^\/new\/job$/, newJobPage, "/jobs"],
  [/^\/new\/flow$/, newFlowPage, "/flows"],
  [/^\/import$/, importPage, "/jobs"],
  [/^\/calendars$/, calendarsPage, "/calendars"],
  [/^\/calendars\/([^/]+)$/, calendarPage, "/calendars"],
  [/^\/webhooks$/, webhooksPage, "/webhooks"],
  [/^\/handlers$/, handlersPage, "/handlers"],
  [/^\/handlers\/([^/]+)$/, handlerPage, "/handlers"],
  [/^\/workers$/, workersPage, "/workers"],
  [/^\/queues$/, queuesPage, "/queues"],
  [/^\/tenants$/, tenantsPage, "/tenants"],
  [/^\/pauses$/, pausesPage, "/pauses"],
  [/^\/flows$/, flowsPage, "/flows"],
  [/^\/flows\/([^/]+)$/, flowPage, "/flows"],
  [/^\/cluster$/, clusterPage, "/cluster"],
  [/^\/connections$/, connectionsPage, "/connections"],
  [/^\/alerts$/, alertsPage, "/alerts"],
  [/^\/keys$/, keysPage, "/keys"],
];
const EDITORS = [
  editSchedulePage,
  newSchedulePage,
  newJobPage,
  newFlowPage,
  importPage,
];
const NEED_ADMIN = [webhooksPage, keysPage];
const NEED_CLUSTER = [clusterPage, alertsPage];
const SEARCHING = [jobsPage, failurePage, schedulesPage];
const ALERTS_EVERY_MS = 15_000;
const SCOPES_EVERY_MS = 15_000;
/** Changes of so long are read at once, ms. */
const SOON_MS = 1_000;

const main = el("main", { id: "main", tabindex: "-1" });
const alertCount = el("span", { class: "n" });
const leaveButton = button("Sign out", signOff, { hidden: true });
const about = el("div", { class: "about" });
let leave = new AbortController();
/** @type {string | null} */
let lastPath = null;
let isStarted = false;

async function start() {
  setKeyPrompt(askWho, () => isStarted && adoptKey());
  show(mustFind("#app"), sidebar(), show(main, loading()));
  listenToKeys({ toggleTheme });
  document.addEventListener("click", openRow);
  mustFind(".skip").addEventListener("click", (event) => {
    event.preventDefault();
    main.focus();
  });
  setInterval(() => document.hidden || refreshMoments(main), 1_000);
  // What a page asks for depends on the key.
  const found = await settings();
  showSettings(found);
  isStarted = true;
  addEventListener("hashchange", route);
  route();
  // A key that has become an observer's loses its streams. One that no longer is gets no such sign.
  onStreamState((state) => state === "refused" && adoptKey());
  setInterval(() => areValuesHidden() && !document.hidden && adoptKey(), SCOPES_EVERY_MS);
  setInterval(countAlerts, ALERTS_EVERY_MS);
  countAlerts();
}

/** A key that was changed, or entered in place of a refused one, may see more, or less. */
async function adoptKey() {
  const wereHidden = areValuesHidden();
  const warned = groupWarnings().join();
  showSettings(await settingsOfNewKey());
  if (areValuesHidden() !== wereHidden || groupWarnings().join() !== warned) location.reload();
}

/** Stands above every page if the browser's clock is wrong. */
function clockNote() {
  const offsetMs = clockOffsetMs();
  return offsetMs !== 0 && el(
    "p",
    { class: "note" },
    el(
      "b",
      {},
      `Your clock is about ${span(Math.abs(offsetMs))} ${
        offsetMs > 0 ? "ahead of" : "behind"
      } the server's. `,
    ),
    "Ages and the times of unfinished jobs are wrong by as much. Set the clock that is wrong, and reload this page.",
  );
}

/** Draws the page of the address; what was there ends. */
function route() {
  leave.abort();
  for (const dialog of document.querySelectorAll("dialog")) dialog.close();
  leave = new AbortController();
  const { signal } = leave;
  const [path, search = ""] = (location.hash.slice(1) || "/").split("?");
  for (const [pattern, page, section] of ROUTES) {
    const found = pattern.exec(path);
    if (found === null) continue;
    const query = Object.fromEntries(new URLSearchParams(search));
    const view = el("div", {});
    show(
      main,
      areValuesHidden() && hiddenValuesNote(),
      groupWarnings().map(groupWarningNote),
      clockNote(),
      view,
    );
    markCurrent(section);
    open(page, context({ path, query, params: found.slice(1).map(unescape), view, signal }));
    if (lastPath !== null && lastPath !== path) {
      scrollTo(0, 0);
      main.querySelector("h1")?.focus();
    }
    lastPath = path;
    return;
  }
  show(main, failure({ title: "No such page", message: path }));
}

/**
 * Draws the page, unless the node would refuse what it asks for.
 * @param {(page: Page) => void} draw
 * @param {Page} page
 */
function open(draw, page) {
  const closed = areValuesHidden() && closedToObserver(draw, page);
  if (closed) show(page.view, page.head("Not available"), closed);
  else draw(page);
}

/**
 * What stands in place of the page; null if it is open.
 * @param {(page: Page) => void} draw
 * @param {Page} page
 */
function closedToObserver(draw, page) {
  if (EDITORS.includes(draw)) return closedPage("the scopes read and write");
  if (draw === connectionsPage) return closedPage("the scope read");
  if (NEED_ADMIN.includes(draw) && keyLacks("admin")) return closedPage("the scope admin");
  if (NEED_CLUSTER.includes(draw) && keyLacks("cluster")) {
    return closedPage("a key without namespaces");
  }
  return SEARCHING.includes(draw) ? closedSearch(page) : null;
}

/**
 * A part of a path as it was meant; one that nobody can have meant stays as it is.
 * @param {string} text
 */
function unescape(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

/**
 * @param {Pick<Page, "path" | "query" | "params" | "view" | "signal">} options
 * @returns {Page}
 */
function context({ path, query, params, view, signal }) {
  return {
    path,
    query,
    params,
    view,
    signal,
    head(title, ...aside) {
      document.title = `${title} · Orrery`;
      const heading = el("h1", { tabindex: "-1" }, title);
      return el("div", { class: "page-head" }, heading, el("div", { class: "row" }, aside));
    },
    filter(next, { replace = false } = {}) {
      const given = Object.entries(next).flatMap(([name, value]) => value ? [[name, value]] : []);
      const hash = given.length === 0 ? `#${path}` : `#${path}?${new URLSearchParams(given)}`;
      if (replace) location.replace(hash);
      else location.hash = hash;
    },
    live(ms, work, soonMs = SOON_MS) {
      const at = { dirty: true, last: 0 };
      listen(() => at.dirty = true, signal);
      this.every(soonMs, async () => {
        const now = performance.now();
        if (!at.dirty && now - at.last < ms) return;
        Object.assign(at, { dirty: false, last: now });
        await work();
      });
    },
    every(ms, work) {
      const turn = async () => {
        if (signal.aborted) return;
        try {
          // A dialog gives the focus back to its button, which must still be there.
          if (!document.hidden && find("dialog[open]") === null) await work();
        } finally {
          setTimeout(turn, ms);
        }
      };
      turn();
    },
  };
}

function sidebar() {
  const live = el("div", { class: "live" }, el("i", {}), el("span", {}, ""));
  /** @type {StreamState} */
  let stream = "off";
  // Events may go on coming while nothing can be read.
  const draw = () => showLive(live, find("[data-outage]", main) ? "outage" : stream);
  onStreamState((state) => (stream = state, draw()));
  setInterval(draw, 1_000);
  const icon = /** @type {HTMLLinkElement} */ (find('link[rel="icon"]')).href;
  return el(
    "header",
    { class: "side" },
    el(
      "a",
      { class: "brand", href: "#/", "aria-label": "Orrery, overview" },
      el("img", { src: icon, alt: "" }),
      el("span", {}, "Orrery"),
    ),
    navigation({ "/alerts": alertCount }),
    el(
      "div",
      { class: "foot" },
      live,
      timesSelect(),
      el(
        "div",
        { class: "row" },
        button("Go to", goTo, { title: "Ctrl+K" }),
        button("◐", toggleTheme, { "aria-label": "Switch between dark and light" }),
        button("?", showHelp, { "aria-label": "Keyboard shortcuts" }),
        leaveButton,
      ),
      el("a", { href: "docs" }, "API reference"),
      about,
    ),
  );
}

/** @param {api.DashboardSettings | null} found */
function showSettings(found) {
  const { person, name } = found?.key ?? {};
  leaveButton.hidden = !signedIn() && person === undefined;
  if (found === null) return;
  const who = person?.name ?? (signedIn() ? `key ${name}` : "");
  about.textContent = [`Node ${found.node}`, found.version, who].filter(Boolean).join(" · ");
}

const LIVE = {
  off: ["", "Polling"],
  connecting: ["live-wait", "Connecting"],
  live: ["live-on", "Live"],
  refused: ["live-bad", "No live events"],
  outage: ["live-bad", "Not up to date"],
};

/**
 * @param {HTMLElement} node
 * @param {keyof typeof LIVE} state
 */
function showLive(node, state) {
  const [kind, text] = LIVE[state];
  node.className = `live ${kind}`;
  mustFind("span", node).textContent = text;
}

/**
 * A click anywhere in a row opens it, unless it was on something of its own or selects text.
 * @param {MouseEvent} event
 */
function openRow({ target }) {
  if (!(target instanceof Element) || target.closest("a, button, input, label")) return;
  const href = target.closest("tr[data-href]")?.getAttribute("data-href");
  if (href && String(getSelection()) === "") location.hash = href;
}

function toggleTheme() {
  const { dataset } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)").matches ? "dark" : "light";
  dataset.theme = (dataset.theme ?? system) === "dark" ? "light" : "dark";
  localStorage.setItem("orrery.theme", dataset.theme);
}

async function countAlerts() {
  if (document.hidden || keyLacks("cluster")) return;
  try {
    const { alerts } = await get("/alerts", { status: "firing", limit: 50 });
    alertCount.textContent = alerts.length === 0
      ? ""
      : `${alerts.length}${alerts.length === 50 ? "+" : ""}`;
    if (alerts.length === 0) alertCount.removeAttribute("aria-label");
    else alertCount.setAttribute("aria-label", `${alerts.length} firing`);
  } catch {
    alertCount.textContent = "";
  }
}

start();

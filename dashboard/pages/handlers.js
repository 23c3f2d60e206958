/**
 * Handlers: all that are loaded, can't be loaded or had jobs, with their figures.
 * @module
 */
import { get, part, post } from "../api.js";
import { queueSelect } from "../history/queue_select.js";
import { followHistory } from "../history/range.js";
import { failureRate, slowdown, statsTable } from "../history/stats_table.js";
import { act, badge, button, el, empty, loading, refresh, select, show } from "../parts/dom.js";
import { code } from "../browse/code.js";

/** @import * as api from "../api_types.ts" */

/** @type {Record<string, [label: string, weight: (stats: api.JobStats) => number]>} */
const ORDERS = {
  jobs: [
    "Slowed down first",
    ({ completed, failed, retried }) => completed + failed + retried,
  ],
  rate: ["Highest failure rate", failureRate],
  slow: ["Slowest first", ({ runTime }) => runTime?.p95 ?? 0],
  time: [
    "Most total run time",
    ({ runTime }) => runTime === null ? 0 : runTime.mean * runTime.count,
  ],
  name: ["By name", () => -1],
};

/** @param {import("../app.js").Page} page */
export function handlersPage(page) {
  const { queue } = page.query;
  const [problems, list] = [el("div", { class: "stack" }), el("div", {}, loading())];
  /** @type {import("../history/stats_table.js").StatsRow[]} */
  let rows = [];
  const drawList = () => {
    /** @param {typeof rows[number]} row */
    const weight = ({ total }) => total === undefined ? -1 : ORDERS[order.value][1](total);
    /** @param {typeof rows[number]} row */
    const urgency = ({ runTimeChange }) => order.value === "jobs" ? slowdown(runTimeChange) : 0;
    const found = rows
      .filter(({ key }) => (key ?? "").toLowerCase().includes(search.value.trim().toLowerCase()))
      .sort((a, b) =>
        urgency(b) - urgency(a) || weight(b) - weight(a) ||
        String(a.key).localeCompare(String(b.key))
      );
    refresh(
      list,
      found.length === 0
        ? empty("No handler matches", "Try another name, queue or range.")
        : statsTable("Handler", found, (name) => handlerPath(name, queue)),
    );
  };
  const search = el("input", {
    type: "search",
    class: "narrowing",
    "aria-label": "Name",
    placeholder: "Find a handler",
    oninput: drawList,
    "data-search": true,
  });
  const order = select(Object.entries(ORDERS).map(([key, [label]]) => [key, label]), "jobs", {
    class: "narrowing",
    "aria-label": "Order",
    onchange: drawList,
  });
  const { picker, problem, load } = followHistory(page, {
    query: { by: "name", queue },
    draw: async ({ groups }) => {
      const [loaded, { workers, unserved }] = await Promise.all([
        get("/handlers", {}, page.signal),
        get("/workers", {}, page.signal),
      ]);
      const remote = new Set(workers.flatMap(({ handlers }) => handlers.map(({ name }) => name)));
      const fallback = fallbackQueues(workers).filter((one) => one === (queue ?? one));
      /** @param {string} name */
      const placeOf = (name) => {
        if (namesOf(loaded).includes(name) || name.startsWith("orrery.")) return null;
        if (remote.has(name)) return "in workers";
        const isServed = fallback.length > 0 && !unserved.some((one) => one.name === name);
        return isServed ? `by a fallback in ${fallback.join(", ")}` : null;
      };
      /** @param {string} name */
      const noteOf = (name) => [
        placeOf(name) ? el("span", { class: "tag" }, placeOf(name)) : statusBadge(name, loaded),
        replayWarningsOf(loaded, { name, queue }).length > 0 && badge("replay warning", "warning"),
      ];
      const idle = new Set(queue === undefined ? [...namesOf(loaded), ...remote] : []);
      for (const { key } of groups) if (key !== null) idle.delete(key);
      rows = [...groups, ...[...idle].map((key) => ({ key }))]
        .map((row) => ({ ...row, note: row.key === null ? null : noteOf(row.key) }));
      refresh(
        problems,
        loaded.problems.map((one) => problemNote(one, loaded.node)),
        coming(loaded),
      );
      drawList();
    },
  });
  const filters = el("div", { class: "row" }, search, queueSelect(page), order);
  const head = page.head("Handlers", reloadButton(load), picker);
  show(page.view, head, el("div", { class: "stack" }, problem, problems, filters, list));
}

/** @param {api.Handlers} loaded */
function namesOf({ handlers, problems }) {
  return [...handlers.map(({ name }) => name), ...problems.flatMap(({ names }) => names)];
}

/** @param {api.Handlers} loaded */
function coming({ loading: files }) {
  return files.length > 0 &&
    el("p", { class: "note wrap" }, `Still being loaded: ${files.join(", ")}`);
}

/**
 * The queues in which a worker takes jobs of any name.
 * @param {readonly api.Worker[]} workers
 */
export function fallbackQueues(workers) {
  return [...new Set(workers.flatMap(({ fallback, queues }) => fallback && queues || []))].sort();
}

/**
 * The address of a handler's page.
 * @param {string} name
 * @param {string} [queue]
 */
export function handlerPath(name, queue) {
  return `/handlers/${part(name)}${queue === undefined ? "" : `?queue=${part(queue)}`}`;
}

/**
 * The problems of the files that hold a handler, or held it.
 * @param {string} name
 * @param {api.Handlers} loaded the answer of `GET /handlers`
 */
export function problemsOf(name, { problems }) {
  return problems.filter(({ handler, names }) => handler === name || names.includes(name));
}

/**
 * @param {api.Handlers} loaded the answer of `GET /handlers`
 * @param {{name: string, queue?: string | undefined}} filter
 */
export function replayWarningsOf({ replayWarnings = [] }, { name, queue }) {
  return replayWarnings.filter((one) => one.handler === name && one.queue === (queue ?? one.queue));
}

/**
 * What is unusual about a handler on the node that answers; null: nothing.
 * @param {string} name
 * @param {api.Handlers} loaded the answer of `GET /handlers`
 */
export function statusBadge(name, loaded) {
  if (problemsOf(name, loaded).length > 0) return badge("load error", "bad");
  const kind = loaded.handlers.find((one) => one.name === name)?.kind;
  if (kind === "builtin" || name.startsWith("orrery.")) {
    return el("span", { class: "tag" }, "built in");
  }
  return kind === undefined ? badge(`not on node ${loaded.node}`, "warning") : null;
}

/**
 * Why a file can't be loaded, and what runs meanwhile.
 * @param {{file: string, problem?: string, handler: string | null}} problem
 * @param {string} node
 */
export function problemNote({ file, problem, handler }, node) {
  const meanwhile = handler === null ? "" : ` ${handler} keeps running its last working version.`;
  return el(
    "div",
    { class: "note bad wrap load-error" },
    el("p", {}, el("b", { class: "mono" }, file), ` can't be loaded on node ${node}.${meanwhile}`),
    code(problem, `Load error of ${file}`),
  );
}

/**
 * Has the node that answers read its handlers again.
 * @param {() => unknown} load
 */
export function reloadButton(load) {
  const reload = () =>
    act(() => post("/handlers/reload"), ({ node }) => `Node ${node} reloaded its handlers`, load);
  return button("Reload handlers", reload, { needs: "admin cluster" });
}

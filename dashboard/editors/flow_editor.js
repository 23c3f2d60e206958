/**
 * FlowEditor: a new flow, drawn while it is typed.
 * @module
 */
import { part, post } from "../api.js";
import { durationField, fieldRow, selectField, textField } from "../forms/fields.js";
import { groupField, repeatedField } from "../forms/groups.js";
import { jobFields, loadNames } from "../forms/job_fields.js";
import { card, el, empty, findAll, mustFind, show } from "../parts/dom.js";
import { graph, legend, WAYS } from "../parts/flow_graph.js";
import { editorPage, linkingTo, section } from "./editor.js";

/** @import * as api from "../api_types.ts" */
/** @import { FieldEvent } from "../parts/dom.js" */

/** @param {import("../app.js").Page} page */
export function newFlowPage(page) {
  const drawing = el("div", { class: "stack" });
  editorPage(page, { title: "New flow", back: ["/flows", "Flows"] }, () => ({
    value: { jobs: [{}] },
    fields: [
      section("Flow", textField("Id", "id", { hint: "Generated if left empty." })),
      section("Jobs", flowJobsField(loadNames())),
    ],
    preview: { node: card("Graph", {}, drawing), update: (flow) => show(drawing, planGraph(flow)) },
    confirm: "Start the flow",
    /** @param {api.FlowRequest} body */
    async submit(body) {
      const { id, warnings } = await post("/flow", body).catch(linkingTo("flow"));
      return { path: `/flows/${part(id)}`, said: "Started", warnings };
    },
  }));
}

/**
 * The jobs of a flow. A new one waits for the one before it.
 * @param {import("../forms/job_fields.js").Names} names
 */
export function flowJobsField(names) {
  /** @returns {Element[]} */
  const jobs = () => [...node.children[0].children];
  const keys = () => jobs().map(keyOf).filter((key) => key !== "");
  /** @param {FieldEvent} event */
  const onfocus = ({ target }) =>
    target.list && show(target.list, keys().map((value) => el("option", { value })));
  const choices = [["", "default: if it completes"], ...Object.entries(WAYS)];
  const dependency = () =>
    fieldRow(
      textField("After", "key", { suggest: [], onfocus }),
      selectField("Runs", "onFailure", { choices }),
    );
  const node = repeatedField("jobs", {
    noun: "job",
    kind: "boxes",
    fields: () => [
      textField("Key", "key", { placeholder: "Defaults to the handler name" }),
      groupField("job", jobFields(names, durationField("Delay", "delay"))),
      repeatedField("dependsOn", { noun: "dependency", kind: "rows", fields: dependency, expand }),
    ],
    next: () => ({ dependsOn: keys().slice(-1) }),
  });
  // Dependencies follow a renamed job. They are found first, because a half-typed key can be another job's.
  let rename = () => {};
  node.addEventListener("focusin", ({ target }) => {
    const job = jobs().find((one) => one.contains(/** @type {Node} */ (target)));
    const key = job && keyOf(job);
    const isMeant = key && jobs().find((one) => keyOf(one) === key) === job;
    const after = findAll("input", node).filter((input) =>
      isMeant && input !== target && input.closest('[data-path="dependsOn"]') &&
      input.value.trim() === key
    );
    rename = () => job && after.forEach((input) => input.value = keyOf(job));
  });
  node.addEventListener("input", () => rename());
  return node;
}

/** @param {Element} job its fields */
function keyOf(job) {
  /** @param {string} selector */
  const typed = (selector) => mustFind("input", mustFind(selector, job)).value.trim();
  return typed(':scope > [data-path="key"]') || typed('[data-path="name"]');
}

/** @param {api.FlowParent} parent */
function expand(parent) {
  return typeof parent === "string" ? { key: parent } : parent;
}

/**
 * The graph of a flow as it is asked for, or why there is none.
 * @param {Partial<api.FlowRequest>} flow
 */
export function planGraph({ jobs = [], onFailure = "fail" }) {
  const planned = jobs.map(({ key, job, dependsOn = [] }) => ({
    key: key ?? job?.name,
    name: job?.name ?? "",
    state: /** @type {const} */ ("planned"),
    jobId: null,
    dependsOn: dependsOn.map((parent) => ({ onFailure, ...expand(parent) })).filter(({ key }) =>
      key
    ),
  })).filter(({ key }) => key !== undefined);
  if (planned.length === 0) return empty("Nothing to draw yet", "Choose the first job's handler.");
  const keys = planned.map(({ key }) => key);
  const twice = keys.find((key, at) => keys.indexOf(key) !== at);
  if (twice !== undefined) {
    return empty(`Two jobs are called ${twice}`, "Give one of them a different key.");
  }
  const unknown = planned.flatMap((job) => job.dependsOn).find(({ key }) => !keys.includes(key));
  if (unknown !== undefined) return empty(`No job has the key ${unknown.key}`);
  const view = { class: "flow-graph", tabindex: "0", role: "region", "aria-label": "Graph" };
  return [el("div", view, graph(planned)), legend(planned)];
}

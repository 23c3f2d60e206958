/**
 * Cluster: the ring of shards with their owners, the nodes with their load, and draining.
 * @module
 */
import { get, part, post } from "../api.js";
import { ask } from "../parts/dialogs.js";
import {
  act,
  badge,
  button,
  card,
  el,
  loading,
  refresh,
  show,
  showFailure,
  table,
} from "../parts/dom.js";
import { count } from "../parts/format.js";
import { colourOf, ring } from "../parts/ring.js";

/** @import * as api from "../api_types.ts" */

const EVERY_MS = 3_000;
const NODE_COLUMNS = [
  { label: "Node", kind: "lead" },
  { label: "State", kind: "bare" },
  { label: "Version" },
  { label: "Roles" },
  { label: "Jobs running", kind: "full" },
  { label: "Shards", kind: "num" },
  { label: "API", kind: "mono" },
  { label: "Change", kind: "bare" },
];

/** @param {import("../app.js").Page} page */
export function clusterPage(page) {
  const body = el("div", { class: "stack" }, loading());
  show(page.view, page.head("Cluster"), body);
  const load = async () => {
    try {
      const { nodes, shards } = await get("/cluster", {}, page.signal);
      draw(body, { nodes, shards, load });
    } catch (error) {
      if (!page.signal.aborted) showFailure(body, error, load);
    }
  };
  page.every(EVERY_MS, load);
}

/**
 * @param {HTMLElement} body
 * @param {api.Cluster & {load: () => unknown}} cluster
 */
function draw(body, { nodes, shards, load }) {
  const orphans = shards.filter(({ owner }) => owner === null).length;
  const note = orphans === 0 ? null : el("span", {}, `${count(orphans)} without an owner`);
  const alive = nodes.filter(({ state }) => state === "alive").length;
  const told = el("span", {}, `${count(alive)} of ${count(nodes.length)} alive`);
  const rows = nodes.map((node) =>
    nodeRow(node, { colour: colourOf(nodes)(node.excluded ? null : node.id), nodes, load })
  );
  const ringCard = card("Ring", { aside: note }, el("div", { class: "ring" }, ring(shards, nodes)));
  const nodesCard = card("Nodes", { aside: told }, table("Nodes", NODE_COLUMNS, rows));
  const reasons = nodes.flatMap(({ excluded }) =>
    excluded ? el("p", { class: "note" }, excluded.message) : []
  );
  refresh(body, ...reasons, el("div", { class: "cluster" }, nodesCard, ringCard));
}

/**
 * What draining the node means, with the others that are there now.
 * @param {api.Cluster["nodes"][number]} node
 * @param {api.Cluster["nodes"]} nodes
 */
function drainText({ id, roles }, nodes) {
  const others = nodes.filter((one) => one.id !== id && one.state === "alive" && !one.excluded);
  /** @param {"worker" | "gateway"} role */
  const isLast = (role) => roles.includes(role) && !others.some((one) => one.roles.includes(role));
  return [
    isLast("worker")
      ? "The node finishes its running jobs and stops. No other node can take its shards, so no job runs after that."
      : "The node finishes its running jobs, hands its shards to other nodes and stops.",
    isLast("gateway") &&
    "No other node serves the API, so no job can be submitted, and this dashboard stops too.",
    "To undo this, you must start it again.",
  ].filter(Boolean).join(" ");
}

/**
 * @param {api.Cluster["nodes"][number]} node
 * @param {{colour: string, nodes: api.Cluster["nodes"], load: () => unknown}} options
 */
function nodeRow(node, { colour, nodes, load }) {
  const { running, slots } = node.load;
  const bar = el("i", {});
  bar.style.width = `${slots === 0 ? 0 : Math.min(100, running / slots * 100)}%`;
  const drain = async () => {
    const agreed = await ask(`Drain ${node.id}?`, {
      text: drainText(node, nodes),
      confirm: "Drain the node",
      kind: "danger",
    });
    if (agreed === null) return;
    await act(() => post(`/cluster/node/${part(node.id)}/drain`), `${node.id} is draining`, load);
  };
  const use = [`${count(running)} of ${count(slots)}`, el("div", { class: "meter" }, bar)];
  const stays = !["alive", "suspect"].includes(node.state) && node.excluded?.reason !== "slow";
  const isGone = ["dead", "left"].includes(node.state) && !node.excluded;
  const label = { "aria-label": `Drain ${node.id}` };
  return {
    key: node.excluded?.message ?? node.id,
    cells: [
      [el("i", { class: `owner ${colour}`, "aria-hidden": "true" }), node.id],
      node.excluded ? badge("excluded", "warning") : badge(node.state),
      node.version ?? "–",
      node.roles.join(", "),
      isGone ? "–" : el("div", { class: "use" }, use),
      count(node.shards),
      node.http ?? "–",
      stays ? "" : button("Drain…", drain, { kind: "danger", needs: "admin", ...label }),
    ],
  };
}

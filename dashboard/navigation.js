/**
 * Navigation: the links to the pages, in groups, with those of the daily work first.
 * @module
 */
import { el, link, svg } from "./parts/dom.js";

/**
 * `icon` is the path of a drawing; `needs` is what a key must have to be offered the page, or the group.
 * @typedef {{path: string, label: string, icon: string, needs?: string}} Entry
 * @typedef {{label: string, needs?: string, pages: Entry[]}} Group
 */

/** @type {Entry} */
const HOME = {
  path: "/",
  label: "Overview",
  icon: "M2.500 13.500v-5M6.200 13.500v-11M9.800 13.500v-8M13.500 13.500v-6",
};
/** @type {Group[]} */
const GROUPS = [
  {
    label: "Work",
    pages: [
      { path: "/jobs", label: "Jobs", icon: "M2 4h12M2 8h12M2 12h8" },
      { path: "/queues", label: "Queues", icon: "M2 3h12v3H2zM2 10h12v3H2z" },
      {
        path: "/tenants",
        label: "Tenants",
        icon: "M8 2.500a2.500 2.500 0 1 0 0 5 2.500 2.500 0 0 0 0-5M3 13.500a5 4 0 0 1 10 0",
      },
      { path: "/failures", label: "Failures", icon: "M2 9l2-6h8l2 6v4H2zM2 9h3.500l1 2h3l1-2H14" },
      { path: "/flows", label: "Flows", icon: "M2 2h4v4H2zM10 10h4v4h-4zM4 6v6h6" },
      { path: "/pauses", label: "Pauses", icon: "M5.500 3v10M10.500 3v10" },
    ],
  },
  {
    label: "Timing",
    pages: [
      {
        path: "/schedules",
        label: "Schedules",
        icon: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 2",
      },
      {
        path: "/calendars",
        label: "Calendars",
        icon: "M2.500 3.500h11v10h-11zM2.500 7h11M5.500 2v3M10.500 2v3",
      },
    ],
  },
  {
    label: "Code",
    pages: [
      {
        path: "/handlers",
        label: "Handlers",
        icon: "M5 4.500 1.500 8 5 11.500M11 4.500 14.500 8 11 11.500M9 3 7 13",
      },
      { path: "/workers", label: "Workers", icon: "M2 3h12v7H2zM5.500 13.500h5M8 10v3.500" },
    ],
  },
  {
    label: "System",
    needs: "cluster",
    pages: [
      {
        path: "/cluster",
        label: "Cluster",
        icon: "M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 6a2 2 0 1 0 0 4A2 2 0 0 0 8 6M8 2v4M8 10v4",
      },
      { path: "/alerts", label: "Alerts", icon: "M4 11V7a4 4 0 0 1 8 0v4l1 1H3zM7 14h2" },
      {
        path: "/connections",
        label: "Connections",
        icon: "M2 5h10M9.500 2.500 12 5 9.500 7.500M14 11H4M6.500 8.500 4 11l2.500 2.500",
        needs: "values",
      },
      { path: "/webhooks", label: "Webhooks", icon: "M14 2 2 7l5 2 2 5zM14 2 7 9", needs: "admin" },
      {
        path: "/keys",
        label: "API keys",
        icon: "M5 5a3 3 0 1 0 0 6A3 3 0 0 0 5 5M8 8h6v3M11 8v2",
        needs: "admin",
      },
    ],
  },
];

/** @param {Record<string, Element>} counts what stands beside a link, by its path */
export function navigation(counts) {
  /** @param {Entry} entry */
  const linkTo = ({ path, label, icon, needs }) =>
    link(path, [
      svg("svg", { viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: icon })),
      label,
      counts[path] ?? null,
    ], { "data-section": path, "data-needs": needs });
  const groups = GROUPS.map(({ label, needs, pages }) =>
    el(
      "div",
      { role: "group", "aria-label": label, "data-needs": needs },
      el("span", { class: "group-name", "aria-hidden": "true" }, label),
      pages.map(linkTo),
    )
  );
  return el("nav", { "aria-label": "Pages" }, linkTo(HOME), groups);
}

/** @param {string} section */
export function markCurrent(section) {
  for (const node of document.querySelectorAll("[data-section]")) {
    if (node.getAttribute("data-section") === section) {
      node.setAttribute("aria-current", "page");
      node.scrollIntoView({ block: "nearest", inline: "center" });
    } else node.removeAttribute("aria-current");
  }
}

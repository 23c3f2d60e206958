/**
 * SavedViews: filters of the job list that this browser keeps under a name.
 * @module
 */
import { ask } from "../parts/dialogs.js";
import { button, el, link, mustFind, show } from "../parts/dom.js";

const PREFIX = "orrery.view.";

/** @returns {{name: string, path: string}[]} */
export function savedViews() {
  return Object.keys(localStorage).filter((key) => key.startsWith(PREFIX)).sort().map((key) => ({
    name: key.slice(PREFIX.length),
    path: `/jobs?${localStorage.getItem(key)}`,
  }));
}

/**
 * Links to all of them, and a button that saves the page's filter, or removes it.
 * @param {import("../app.js").Page} page
 */
export function savedViewsBar({ query: { cursor: _, before: __, ...filter } }) {
  // Paging fixes the start of "the last hour", which a view must not.
  if (filter.since !== undefined) delete filter.from;
  const search = String(new URLSearchParams(Object.entries(filter).sort()));
  const node = el("div", { class: "row saved-views" });
  /** @param {{name: string} | undefined} saved */
  const toggle = async (saved) => {
    if (saved !== undefined) localStorage.removeItem(PREFIX + saved.name);
    else {
      const given = await ask("Save this view", {
        text: "Saved in this browser. A view with the same name is replaced.",
        fields: [{
          label: "Name of the view",
          name: "name",
          required: true,
          pattern: ".*\\S.*",
          maxlength: 60,
        }],
        confirm: "Save",
      });
      if (given !== null) localStorage.setItem(PREFIX + given.name.trim(), search);
    }
    draw();
    mustFind(":scope > :last-child", node).focus();
  };
  const draw = () => {
    const views = savedViews();
    const saved = views.find(({ path }) => path === `/jobs?${search}`);
    show(
      node,
      views.map((view) =>
        link(view.path, view.name, { class: "tag", "aria-current": view === saved && "true" })
      ),
      search !== "" && button(saved ? "Remove view" : "Save view…", () => toggle(saved)),
    );
  };
  draw();
  return node;
}

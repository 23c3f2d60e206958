/**
 * Dom: makes elements, and the few widgets that every page has. User text only ever becomes text nodes.
 * @module
 */
import { forPage } from "./advice.js";
import { keepingPlace } from "./place.js";

/**
 * What an element may hold; lists may nest, null and false are left out.
 * @typedef {Node | string | number | null | undefined | false | readonly Child[]} Child
 */

/**
 * Attributes; `on…` are listeners, null and false are left out.
 * @typedef {{[Name in keyof HTMLElementEventMap as `on${Name}`]?:
 *   (event: HTMLElementEventMap[Name] & FieldEvent) => unknown} & Record<string, unknown>} Attributes
 */

/**
 * The event of a form's control; only their listeners read `target`.
 * @typedef {{target: HTMLInputElement}} FieldEvent
 */

/**
 * The element that a selector finds; its kind is known if the selector is a tag's name.
 * @template {string} Selector
 * @typedef {Selector extends keyof HTMLElementTagNameMap ? HTMLElementTagNameMap[Selector] : HTMLElement} Found
 */

/**
 * A column: its heading, and classes of its cells: "num", "mono", "wrap", and, where it is narrow, "lead" and "bare"
 * (without the heading), "full" (a line of its own), "minor" (left out).
 * @typedef {{label: string, kind?: string}} Column
 */

/**
 * A row; one with `href` can be opened.
 * @typedef {{cells: Child[], href?: string | null, key?: string}} Row
 */

const SVG = "http://www.w3.org/2000/svg";
const TRY_AGAIN_MS = 2_000;

/**
 * An element.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 * @returns {HTMLElementTagNameMap[Tag]}
 */
export function el(tag, attributes = {}, ...children) {
  return fill(document.createElement(tag), attributes, children);
}

/**
 * The same within an SVG.
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 * @returns {SVGElementTagNameMap[Tag]}
 */
export function svg(tag, attributes = {}, ...children) {
  return fill(document.createElementNS(SVG, tag), attributes, children);
}

/**
 * @template {Element} Filled
 * @param {Filled} node
 * @param {Attributes} attributes
 * @param {Child[]} children
 */
function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on")) {
      node.addEventListener(name.slice(2), /** @type {EventListener} */ (value));
    } else if (name === "value") Object.assign(node, { value });
    else node.setAttribute(name, value === true ? "" : String(value));
  }
  node.append(...flat(children));
  return node;
}

/**
 * @param {readonly Child[]} children
 * @returns {(Node | string)[]}
 */
function flat(children) {
  return children.flatMap((one) => {
    if (one === null || one === undefined || one === false) return [];
    if (Array.isArray(one)) return flat(one);
    return one instanceof Node ? one : String(one);
  });
}

/**
 * The first element that matches; null when there is none.
 * @param {string} selector
 * @param {ParentNode} [root]
 * @returns {HTMLElement | null}
 */
export function find(selector, root = document) {
  return root.querySelector(selector);
}

/**
 * The same for an element that is always there.
 * @template {string} Selector
 * @param {Selector} selector
 * @param {ParentNode} [root]
 */
export function mustFind(selector, root = document) {
  const found = find(selector, root);
  if (found === null) throw new Error(`The page has no element "${selector}".`);
  return /** @type {Found<Selector>} */ (found);
}

/**
 * All elements that match.
 * @template {string} Selector
 * @param {Selector} selector
 * @param {ParentNode} [root]
 */
export function findAll(selector, root = document) {
  return /** @type {Found<Selector>[]} */ ([...root.querySelectorAll(selector)]);
}

/**
 * Replaces what `node` holds.
 * @param {Element} node
 * @param {...Child} children
 */
export function show(node, ...children) {
  node.replaceChildren(...flat(children));
  return node;
}

/**
 * The same, but a child that `node` already holds isn't moved, so it keeps its scroll position, selection and focus.
 * @param {Element} node
 * @param {...Child} children
 */
export function arrange(node, ...children) {
  const wanted = flat(children).map((one) => typeof one === "string" ? new Text(one) : one);
  for (const child of [...node.childNodes]) if (!wanted.includes(child)) child.remove();
  wanted.forEach((child, at) => {
    if (node.childNodes[at] !== child) node.insertBefore(child, node.childNodes[at] ?? null);
  });
  return node;
}

/**
 * A button; `kind` is "", "primary" or "danger"; `needs`: it is only there for keys with these scopes; `cluster`: for
 * those without namespaces; `values`: for those from which values aren't hidden.
 * @param {string} label
 * @param {() => unknown} onclick
 * @param {{kind?: string, needs?: "write" | "admin" | "values" | "cluster" | "write cluster" | "admin cluster" | "write values"} & Attributes} [options]
 */
export function button(label, onclick, { kind = "", needs, ...more } = {}) {
  const attributes = { type: "button", class: `button ${kind}`, onclick, "data-needs": needs };
  return el("button", { ...attributes, ...more }, label);
}

/**
 * A link to a page of the dashboard.
 * @param {string} path
 * @param {Child} label
 * @param {Attributes} [attributes]
 */
export function link(path, label, attributes = {}) {
  return el("a", { href: `#${path}`, ...attributes }, label);
}

/**
 * A link to an editor, which looks like a button, for keys that may write, and that see values.
 * @param {string} path
 * @param {string} label
 * @param {string} [kind]
 */
export function editorLink(path, label, kind = "") {
  return link(path, label, { class: `button ${kind}`, "data-needs": "write values" });
}

/**
 * A labelled form control.
 * @param {string} label
 * @param {Element} control
 */
export function field(label, control) {
  return el("label", { class: "field" }, el("span", {}, label), control);
}

/**
 * A select of `[value, label]` pairs.
 * @param {string[][]} options
 * @param {string} value
 * @param {Attributes} [attributes]
 */
export function select(options, value, attributes = {}) {
  const node = el(
    "select",
    attributes,
    options.map(([key, label]) => el("option", { value: key }, label)),
  );
  node.value = value;
  return node;
}

/**
 * Shows what was read again: the user keeps their place.
 * @param {Element} node
 * @param {...Child} children
 */
export function refresh(node, ...children) {
  keepingPlace(node, () => show(node, ...children));
}

/**
 * Does what was asked for, says how it went, and reads again.
 * @template Answer
 * @param {() => Promise<Answer>} work
 * @param {string | ((answer: Answer) => string)} said
 * @param {() => unknown} load
 */
export async function act(work, said, load) {
  try {
    const answer = await work();
    toast(typeof said === "string" ? said : said(answer));
  } catch (error) {
    toast(error.message, "bad");
  }
  await load();
}

/**
 * The way back to the list, before a page's heading.
 * @param {string} path
 * @param {string} label
 * @param {...Child} more
 */
export function crumb(path, label, ...more) {
  return el(
    "nav",
    { class: "crumb row", "aria-label": "Breadcrumb" },
    link(path, label),
    "/",
    more,
  );
}

/**
 * A card with a heading; `aside` stands at its right.
 * @param {string} title
 * @param {{aside?: Child, wide?: boolean}} [options]
 * @param {...Child} children
 */
export function card(title, { aside = null, wide = false } = {}, ...children) {
  const head = el("header", { class: "card-head" }, el("h2", {}, title), aside);
  return el("section", { class: wide ? "card wide" : "card" }, head, ...children);
}

/**
 * A table.
 * @param {string} caption
 * @param {Column[]} columns
 * @param {Row[]} rows
 */
export function table(caption, columns, rows) {
  const head = columns.map(({ label, kind = "" }) =>
    el("th", { scope: "col", class: kind }, label)
  );
  const body = rows.map(({ cells, href, key }) =>
    el(
      "tr",
      { "data-href": href, "data-key": key },
      cells.map((cell, at) =>
        el("td", { class: columns[at].kind ?? "", "data-label": columns[at].label }, whole(cell))
      ),
    )
  );
  return el(
    "div",
    { class: "table-wrap", tabindex: "0", role: "region", "aria-label": caption },
    el(
      "table",
      {},
      el("caption", { class: "unseen" }, caption),
      el("thead", {}, el("tr", {}, head)),
      el("tbody", {}, body),
    ),
  );
}

/**
 * What a cell holds as one thing, which stands beside the column's name where it is narrow.
 * @param {Child} cell
 */
function whole(cell) {
  return Array.isArray(cell) ? el("div", {}, cell) : cell;
}

/**
 * The foot of a list that is only paged forwards.
 * @param {import("../app.js").Page} page
 * @param {string} told
 * @param {string | null} cursor
 */
export function pagerOf({ query, filter }, told, cursor) {
  const first = () => filter({ ...query, cursor: "" });
  const next = () => filter({ ...query, cursor });
  return [
    el("span", {}, told),
    el(
      "div",
      { class: "row" },
      button("First", first, { disabled: query.cursor === undefined, "data-page": "p" }),
      button("Next", next, { disabled: cursor === null, "data-page": "n" }),
    ),
  ];
}

/**
 * Names and values. Null values are left out.
 * @param {[name: string, value: Child][]} pairs
 */
export function facts(pairs) {
  return el(
    "dl",
    { class: "facts" },
    pairs.filter(([, value]) => value !== null && value !== undefined && value !== "").map(
      ([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value)),
    ),
  );
}

/**
 * What is shown where there is nothing to show.
 * @param {string} title
 * @param {...Child} hint
 */
export function empty(title, ...hint) {
  return el(
    "div",
    { class: "empty" },
    el("p", { class: "empty-title" }, title),
    el("p", {}, ...hint),
  );
}

/**
 * A refusal or a failure, with a way to try again; without a key, to sign in. While it is shown, an outage is tried
 * again by itself, so `again` must only read.
 * @param {{title?: string, message: string, status?: number}} error
 * @param {() => unknown} [again]
 */
export function failure(error, again) {
  const node = el(
    "div",
    { class: "failure", role: "alert", "data-outage": isOutage(error) },
    el("p", { class: "empty-title" }, error.title ?? "Something went wrong"),
    el("p", {}, error.message),
    error.status === 401
      ? button("Sign in", () => location.reload(), { kind: "primary" })
      : again
      ? button("Try again", again)
      : null,
  );
  const retry = async () => {
    if (!node.isConnected) return;
    if (!document.hidden) await again?.();
    setTimeout(retry, TRY_AGAIN_MS);
  };
  if (again && isOutage(error)) setTimeout(retry, TRY_AGAIN_MS);
  return node;
}

/**
 * Whether the same request may succeed later.
 * @param {{status?: number}} error
 */
function isOutage({ status }) {
  return status !== undefined && (status === 0 || status === 429 || status >= 500);
}

/**
 * Shows that what `node` holds could not be read. In an outage, what was read before stays under the message, so that
 * the user keeps their place.
 * @param {HTMLElement} node
 * @param {Parameters<typeof failure>[0]} error
 * @param {() => unknown} again
 */
export function showFailure(node, error, again) {
  const head = find(":scope > .page-head", node);
  const shown = find(":scope > .failure", node);
  const stays = isOutage(error) && find(":scope > :not(.page-head, .failure, .loading)", node);
  const next = failure(error, again);
  if (stays) {
    next.classList.add("over");
    mustFind("p + p", next).append(" This page may be out of date.");
  }
  if (shown?.isEqualNode(next)) return;
  shown?.remove();
  if (stays) node.append(next);
  else refresh(node, head, next);
}

/**
 * Grey bars where something will be.
 * @param {number} [lines]
 */
export function loading(lines = 6) {
  return el(
    "div",
    { class: "loading", "aria-busy": "true" },
    el("span", { class: "unseen" }, "Loading"),
    Array.from({ length: lines }, () => el("div", { class: "bone" })),
  );
}

/**
 * A state as a dot and a word; `kind` is the class of its colour.
 * @param {string} state
 * @param {string} [kind]
 */
export function badge(state, kind = state) {
  return el("span", { class: `badge ${kind}` }, el("i", { "aria-hidden": "true" }), state);
}

/** @type {HTMLElement | undefined} */
let toastList;

/**
 * Says something for some seconds. `kind` is "good" or "bad".
 * @param {string} text
 * @param {string} [kind]
 */
export function toast(text, kind = "good") {
  const toasts = toastList ??= el("div", {
    class: "toasts",
    role: "status",
    "aria-live": "polite",
  });
  // An open dialog covers all else.
  const top = [...document.querySelectorAll("dialog[open]")].at(-1) ?? document.body;
  if (top !== document.body) top.addEventListener("close", () => document.body.append(toasts));
  if (toasts.parentNode !== top) top.append(toasts);
  const one = el("div", { class: `toast ${kind}` }, forPage(text));
  toasts.append(one);
  setTimeout(() => one.remove(), kind === "bad" ? 8_000 : 4_000);
}

/**
 * Text in the width-saving face, with a button that copies it, whose name says what: the text, unless given.
 * @param {string} text
 * @param {string} [what]
 */
export function copyable(text, what = text) {
  return el("span", { class: "mono" }, text, " ", copyButton(text, what));
}

/**
 * A button that copies `text`; its name says `what` that is.
 * @param {string | (() => string)} text a function if the text changes
 * @param {string} what
 */
export function copyButton(text, what) {
  return el("button", {
    type: "button",
    class: "copy",
    "aria-label": `Copy ${what}`,
    onclick: async () => {
      try {
        // There is none on a page that came unencrypted from another machine.
        await navigator.clipboard.writeText(typeof text === "string" ? text : text());
        toast("Copied");
      } catch {
        toast("The browser does not allow copying here: select the text", "bad");
      }
    },
  }, "Copy");
}

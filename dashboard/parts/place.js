/**
 * Place: where the user is on a page: scroll positions, the focus, the marked row, selected text and open details.
 *
 * Intuition: pages replace their elements whenever they read again. The heir of an old node is the new one with the
 * same names on the way down from the part that was drawn. So a row is found by its key, wherever it has moved.
 * @module
 */

/** @typedef {{name: string, tag: string, nth: number, of: number}} Step the `nth` `of` its parent's children with `tag` */

/** Whatever scrolls can be reached by keyboard. */
const SCROLLING = "[tabindex], nav";
const USED_ROWS = "tr.at, tr:has(:checked, :focus-visible), tr:has(+ .job-preview)";

/**
 * Runs `draw`, which replaces or moves what `root` holds, and leaves the user where they were.
 * @param {Element} root
 * @param {() => unknown} draw
 */
export function keepingPlace(root, draw) {
  const restorers = [details, markedRow, selectedText, focus, scrolling, rowInSight]
    .map((remember) => remember(root));
  draw();
  for (const restore of restorers) restore?.();
}

/**
 * The rows that are marked, ticked, previewed or focused, or in which a selection begins or ends.
 * @param {Element} root
 */
export function rowsInUse(root) {
  const ends = selectionEnds() ?? [];
  return [...root.querySelectorAll("tr")].filter((row) =>
    row.parentElement?.localName === "tbody" &&
    (row.matches(USED_ROWS) || ends.some(({ node }) => row.contains(node)))
  );
}

/** @param {Element} root */
function details(root) {
  const heirs = [...root.querySelectorAll("details[open]")].map((one) => follow(one, root));
  return () => heirs.forEach((heir) => heir()?.setAttribute("open", ""));
}

/** @param {Element} root */
function markedRow(root) {
  const row = root.querySelector("tr.at");
  const heir = row && follow(row, root);
  return () => heir?.()?.classList.add("at");
}

/** @param {Element} root */
function selectedText(root) {
  const ends = selectionEnds();
  if (!ends?.some(({ node }) => root.contains(node))) return;
  const heirs = ends.map(({ node }) => follow(node, root));
  return () => {
    const [from, to] = heirs.map((heir) => heir());
    if (from === undefined || to === undefined) return;
    /** @param {Node} node @param {number} offset */
    const within = (node, offset) =>
      Math.min(offset, node instanceof Text ? node.length : node.childNodes.length);
    const [start, end] = [within(from, ends[0].offset), within(to, ends[1].offset)];
    getSelection()?.setBaseAndExtent(from, start, to, end);
  };
}

function selectionEnds() {
  const selection = getSelection();
  if (!selection?.anchorNode || !selection.focusNode || selection.isCollapsed) return;
  return [
    { node: selection.anchorNode, offset: selection.anchorOffset },
    { node: selection.focusNode, offset: selection.focusOffset },
  ];
}

/** @param {Element} root */
function focus(root) {
  const active = /** @type {HTMLElement | null} */ (document.activeElement);
  if (active === null || !root.contains(active)) return;
  const heir = follow(active, root);
  return () => (heir() ?? root.closest("main"))?.focus({ preventScroll: true });
}

/** @param {Element} root */
function scrolling(root) {
  const scrolled = [...root.querySelectorAll(SCROLLING)]
    .filter(({ scrollLeft, scrollTop }) => scrollLeft !== 0 || scrollTop !== 0)
    .map((box) => ({ heir: follow(box, root), left: box.scrollLeft, top: box.scrollTop }));
  return () => {
    for (const { heir, left, top } of scrolled) {
      const box = heir();
      // Setting it would stop a scrolling that is under way.
      if (box?.scrollLeft !== left || box.scrollTop !== top) box?.scrollTo(left, top);
    }
  };
}

/**
 * In a window that is scrolled, a row in use stays where it is when others come or go above it.
 * @param {Element} root
 */
function rowInSight(root) {
  if (scrollY === 0) return;
  /** @param {Element} row */
  const topOf = (row) => row.getBoundingClientRect().top;
  const row = rowsInUse(root).find((one) => topOf(one) >= 0 && topOf(one) < innerHeight);
  if (row === undefined) return;
  const [heir, top] = [follow(row, root), topOf(row)];
  return () => {
    const now = heir();
    if (now !== undefined && topOf(now) !== top) scrollBy(0, topOf(now) - top);
  };
}

/**
 * Returns what finds `node` after the next drawing of `root`: itself if it is still there, or else its heir.
 * @template {Node} Followed
 * @param {Followed} node
 * @param {Element} root
 * @returns {() => Followed | undefined}
 */
function follow(node, root) {
  /** @type {Step[]} */
  const way = [];
  /** @type {Node} */
  let at = node;
  for (; at !== root && at.parentNode !== null; at = at.parentNode) {
    const alike = childrenOf(at.parentNode, at.nodeName);
    way.unshift({ name: nameOf(at), tag: at.nodeName, nth: alike.indexOf(at), of: alike.length });
  }
  return () => {
    if (node.isConnected) return node;
    /** @type {Node | undefined} */
    let heir = root;
    for (const step of way) heir &&= childAt(heir, step);
    return /** @type {Followed | undefined} */ (heir);
  };
}

/**
 * @param {Node} parent
 * @param {Step} step
 */
function childAt(parent, { name, tag, nth, of }) {
  const alike = childrenOf(parent, tag);
  const named = alike.filter((one) => nameOf(one) === name);
  if (named.length > 0) return named.includes(alike[nth]) ? alike[nth] : named[0];
  // Resume stands for Pause, but no row or card stands for another.
  return alike.length === of && tag !== "TR" && tag !== "SECTION" ? alike[nth] : undefined;
}

/**
 * @param {Node} parent
 * @param {string} tag
 * @returns {Node[]}
 */
function childrenOf(parent, tag) {
  return [...parent.childNodes].filter(({ nodeName }) => nodeName === tag);
}

/**
 * What tells a node from its siblings, and stays the same when it is drawn again.
 * @param {Node} node
 */
function nameOf(node) {
  if (!(node instanceof Element)) return "";
  const given = ["data-key", "data-href", "aria-label", "href"].find((name) =>
    node.hasAttribute(name)
  );
  if (given !== undefined) return node.getAttribute(given) ?? "";
  if (node.matches("tr, section")) return node.querySelector("td, h2")?.textContent ?? "";
  return node.matches("button") ? node.textContent : node.classList[0] ?? "";
}

/**
 * Press: a click is lost if its button is replaced or moved between the press and the release. Pages draw themselves
 * anew when an answer comes, so answers wait for the click.
 * @module
 */

/** What can be clicked. */
const CONTROLS = "a, button, summary, label, input, tr[data-href]";
/** After a touch, the click comes a moment after the release. */
const CLICK_AFTER_MS = 50;
/** A release can be missed, for example behind a context menu. */
const PRESS_MS_MAX = 10_000;

/** @type {PromiseWithResolvers<void> | null} */
let click = null;
/** @type {number | undefined} */
let timer;

/** Resolves when no click is under way. */
export async function clickEnded() {
  await click?.promise;
}

/** @param {Event} event */
function press({ target }) {
  if (!(target instanceof Element) || target.closest(CONTROLS) === null) return;
  click ??= Promise.withResolvers();
  endIn(PRESS_MS_MAX);
}

/** @param {number} ms */
function endIn(ms) {
  clearTimeout(timer);
  timer = setTimeout(() => {
    click?.resolve();
    click = null;
  }, ms);
}

const FIRST = { capture: true };
addEventListener("pointerdown", (event) => event.button === 0 && press(event), FIRST);
addEventListener("keydown", (event) => event.key === " " && press(event), FIRST);
for (const name of ["pointerup", "pointercancel", "keyup"]) {
  addEventListener(name, () => endIn(CLICK_AFTER_MS), FIRST);
}

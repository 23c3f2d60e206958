/**
 * Press: a click is lost if its button is replaced or moved between the press and the release, and so is a drag of a
 * scroll bar or over text. Pages draw themselves anew when an answer comes, so answers wait for the release. And a
 * double click on a button is one click, whatever stands there by the time of the second.
 * @module
 */

/** What can be clicked or dragged. */
const CONTROLS = "a, button, summary, label, input, main";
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

/** Those that page, zoom or add are meant to be clicked in quick succession. */
const ONCE = "button.button:not([data-page], [data-repeats])";
let beganOnButton = false;

/** @param {MouseEvent} event */
function dropSecondClick(event) {
  const isOnButton = event.target instanceof Element && event.target.closest(ONCE) !== null;
  if (event.detail <= 1) beganOnButton = isOnButton;
  else if (beganOnButton || isOnButton) drop(event);
}

/**
 * Enter clicks a button, or submits a form, again and again while it is held down.
 * @param {KeyboardEvent} event
 */
function dropHeldEnter(event) {
  const { key, repeat, ctrlKey, metaKey, target } = event;
  const isNewLine = target instanceof HTMLTextAreaElement && !ctrlKey && !metaKey;
  if (key === "Enter" && repeat && !isNewLine) drop(event);
}

/** @param {Event} event */
function drop(event) {
  event.preventDefault();
  event.stopImmediatePropagation();
}

const FIRST = { capture: true };
addEventListener("click", dropSecondClick, FIRST);
addEventListener("keydown", dropHeldEnter, FIRST);
addEventListener("pointerdown", (event) => event.button === 0 && press(event), FIRST);
addEventListener("keydown", (event) => event.key === " " && press(event), FIRST);
for (const name of ["pointerup", "pointercancel", "keyup"]) {
  addEventListener(name, () => endIn(CLICK_AFTER_MS), FIRST);
}

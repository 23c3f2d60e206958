/**
 * Dialogs: modal windows, and questions with a form.
 * @module
 */
import { button, el, field, find, toast } from "./dom.js";

/** @import { Attributes, Child } from "./dom.js" */

/**
 * Waits for what a dialog needs. Resolves with undefined if the dialog is not to open: `reading` has failed, which is
 * told, or meanwhile the user has left the page or opened a dialog.
 * @template Read
 * @param {Promise<Read>} reading
 */
export async function forDialog(reading) {
  const { hash } = location;
  const read = await reading.catch((error) => void toast(error.message, "bad"));
  return hash === location.hash && find("dialog[open]") === null ? read : undefined;
}

/**
 * Opens a dialog, which is removed when it is closed.
 * @param {string} title
 * @param {...Child} children
 * @returns {HTMLDialogElement}
 */
export function modal(title, ...children) {
  const attributes = { class: "dialog", "aria-label": title, onclose: () => dialog.remove() };
  /** @type {HTMLDialogElement} */
  const dialog = el("dialog", attributes, el("h2", {}, title), children);
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/**
 * A dialog with a form. Resolves with the form's values when it is confirmed, with null when it is
 * left. The confirming button has the focus only where nothing can be lost. `cancel` null: it can't be left otherwise.
 * @param {string} title
 * @param {{text?: string, fields?: (Element | {label: string} & Attributes)[], confirm?: string, kind?: string,
 *   cancel?: string | null}} [options]
 * @returns {Promise<Record<string, string> | null>}
 */
export function ask(
  title,
  { text = "", fields = [], confirm = "OK", kind = "primary", cancel = "Cancel" } = {},
) {
  /** @type {PromiseWithResolvers<Record<string, string> | null>} */
  const { promise, resolve } = Promise.withResolvers();
  const dialog = el("dialog", { class: "dialog", "aria-labelledby": "dialog-title" });
  /** @param {Record<string, string> | null} value */
  const leave = (value) => {
    dialog.close();
    dialog.remove();
    resolve(value);
  };
  const away = cancel && button(cancel, () => leave(null), { autofocus: kind === "danger" });
  const form = el(
    "form",
    {
      onsubmit: (event) => {
        event.preventDefault();
        leave(/** @type {Record<string, string>} */ (Object.fromEntries(new FormData(form))));
      },
    },
    el("h2", { id: "dialog-title" }, title),
    text === "" ? null : el("p", {}, text),
    fields.map((one) => {
      if (one instanceof Element) return one;
      const { label, ...attributes } = one;
      return field(label, el("input", attributes));
    }),
    el(
      "div",
      { class: "row end" },
      away,
      el("button", { type: "submit", class: `button ${kind}` }, confirm),
    ),
  );
  dialog.append(form);
  dialog.addEventListener("cancel", (event) => {
    event.preventDefault();
    if (cancel !== null) leave(null);
  });
  // Browsers close it all the same when they are asked twice.
  dialog.addEventListener("close", () => {
    if (cancel !== null) leave(null);
    else if (dialog.isConnected) dialog.showModal();
  });
  document.body.append(dialog);
  dialog.showModal();
  return promise;
}

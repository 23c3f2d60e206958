/**
 * Form: fields as a request's body, and a refusal as messages beside them.
 *
 * Intuition: every field stands for a path of the body, such as `job.retry.attempts`. The node validates, and names
 * what is wrong by the same paths, so the page repeats none of its rules. What has no field is kept as it was.
 * @module
 */
import { ApiError } from "../api.js";
import { forPage } from "../parts/advice.js";
import { firstChars } from "../parts/cut.js";
import { ask, modal } from "../parts/dialogs.js";
import { button, el, find, findAll, mustFind, show, toast } from "../parts/dom.js";
import { changesOf, isSame, merge } from "./edits.js";

/** @import * as api from "../api_types.ts" */
/** @import { Child, FieldEvent } from "../parts/dom.js" */

/**
 * What fields hold. It is put together from their paths at run time, so only the paths are checked (`api.FieldPath`).
 * @typedef {any} FormValue
 */

/**
 * How a field is read and set; undefined: empty. `read` throws an error that says what it can't read.
 * `format` is the text of a value, as the field would show it.
 * @typedef {{read: () => FormValue, write: (value: FormValue) => void, format?: (value: FormValue) => string}} Binding
 */

/** @type {WeakMap<Element, Binding>} */
const bindings = new WeakMap();
let ids = 0;

/** An id that no other element has. */
export function newId() {
  return `field-${++ids}`;
}

/**
 * Makes `node` the field of `path`. Paths of fields within it are relative to it.
 * @template {HTMLElement} Field
 * @param {Field} node
 * @param {api.FieldPath} path
 * @param {Binding} binding
 */
export function bind(node, path, binding) {
  node.dataset.path = path;
  bindings.set(node, binding);
  return node;
}

/**
 * The fields of `root`, without those within other fields.
 * @param {Element} root
 */
function fieldsOf(root) {
  const owner = root.closest("[data-path]");
  return findAll("[data-path]", root).filter((node) =>
    node.parentElement?.closest("[data-path]") === owner
  );
}

/** @param {Element} node */
function pathOf(node) {
  return node.getAttribute("data-path") ?? "";
}

/**
 * @param {Element} node
 * @returns {string}
 */
function fullPath(node) {
  const owner = node.parentElement?.closest("[data-path]");
  return owner ? `${fullPath(owner)}.${pathOf(node)}` : pathOf(node);
}

/**
 * `base` with what the fields say; empty and hidden ones are left out. Throws {@link ApiError}.
 * @param {Element} root
 * @param {FormValue} [base]
 * @returns {FormValue}
 */
export function readFields(root, base = {}) {
  return fieldsOf(root).reduce((body, node) => {
    try {
      const value = node.closest("[hidden]") ? undefined : bindings.get(node)?.read();
      return withValue(body, pathOf(node).split("."), value);
    } catch (error) {
      if (error instanceof ApiError) throw error;
      throw new ApiError(400, { errors: [{ path: fullPath(node), message: error.message }] });
    }
  }, base) ?? {};
}

/**
 * A copy with `value` at the path; undefined if that leaves nothing.
 * @param {FormValue} object
 * @param {string[]} path
 * @param {FormValue} value
 * @returns {FormValue}
 */
function withValue(object, path, value) {
  const [name, ...rest] = path;
  const inner = rest.length === 0 ? value : withValue(object?.[name], rest, value);
  const copy = { ...object, [name]: inner };
  if (inner === undefined) delete copy[name];
  return Object.keys(copy).length === 0 ? undefined : copy;
}

/**
 * Sets every field to what `body` has at its path.
 * @param {Element} root
 * @param {FormValue} body
 */
export function writeFields(root, body) {
  for (const node of fieldsOf(root)) {
    bindings.get(node)?.write(valueAt(body, pathOf(node)) ?? undefined);
  }
}

/**
 * @param {FormValue} body
 * @param {string} path
 * @returns {FormValue}
 */
function valueAt(body, path) {
  return path.split(".").reduce((inner, name) => inner?.[name], body);
}

/**
 * The path of a refusal, as fields have it.
 * @param {string} path
 */
function dotted(path) {
  return path.replaceAll(/\[(\d+)\]/g, ".$1");
}

/**
 * The innermost visible field that `path` is in.
 * @param {Element} root
 * @param {string} path
 */
function fieldAt(root, path) {
  return findAll(".field[data-path]", root).findLast((one) =>
    !one.closest("[hidden]") && `${dotted(path)}.`.startsWith(`${fullPath(one)}.`)
  );
}

/**
 * What a form sends. With `current`, which reads it again, `value` is a thing that exists and is edited: `submit` then
 * gets the current thing with the user's changes, and these changes alone, with null for a field that was emptied.
 * @template Answer
 * @typedef {{value?: object, current?: () => Promise<object>,
 *   submit: (body: FormValue, changes: FormValue) => Promise<Answer>}} Sending
 */

/**
 * Sets the fields of `root`, and returns what sends them. That resolves with null if an edit has changed nothing.
 * @template Answer
 * @param {Element} root
 * @param {Pick<Binding, "read" | "write">} fields
 * @param {Sending<Answer>} sending
 * @returns {() => Promise<Answer | null>}
 */
export function sender(root, { read, write }, { value: opened = {}, current, submit }) {
  write(opened);
  let shown = current && read();
  /** @type {typeof submit} */
  const send = (body, changes) =>
    submit(body, changes).catch((error) => Promise.reject(namingItems(error, body)));
  return async () => {
    const typed = read();
    if (current === undefined) return await send(typed, typed);
    const changes = changesOf(shown, typed);
    if (changes === undefined) return (toast("Nothing was changed"), null);
    const now = await current();
    const { body, conflicts } = merge({ opened, shown, typed, current: now });
    if (conflicts.length > 0) {
      write(opened = now);
      shown = read();
      write(body);
      throw new ApiError(409, { errors: conflicts.map((one) => conflictError(root, one)) });
    }
    const answer = await send(body, changes);
    if (!isSame(opened, now)) toast("Changes that were made meanwhile are kept");
    return answer;
  };
}

/**
 * @param {Element} root
 * @param {{path: string, value: FormValue}} conflict
 */
function conflictError(root, { path, value }) {
  const field = fieldAt(root, path);
  const format = field && fullPath(field) === path && bindings.get(field)?.format || JSON.stringify;
  const how = value === undefined ? "cleared" : `changed to ${firstChars(format(value), 300)}`;
  return { path, message: `was ${how} while you were editing. Save again to replace that.` };
}

/**
 * One field holds a whole list, so a refusal of an item must say which.
 * @param {Error} error
 * @param {FormValue} body
 */
function namingItems(error, body) {
  if (!(error instanceof ApiError) || error.fields.length === 0) return error;
  error.fields = error.fields.map(({ path, message }) => {
    const item = /\.\d+$/.test(dotted(path)) && valueAt(body, dotted(path));
    return { path, message: typeof item === "string" ? `"${item}" ${message}` : message };
  });
  return error;
}

/**
 * A form that calls `submit`, once at a time. What that throws is shown, and all that was typed stays.
 * @param {{fields: import("../parts/dom.js").Child, buttons: import("../parts/dom.js").Child,
 *   submit: () => Promise<unknown>}} parts
 * @returns {HTMLFormElement}
 */
export function form({ fields, buttons, submit }) {
  /** @param {Event} event */
  const onsubmit = async (event) => {
    event.preventDefault();
    if (node.ariaBusy === "true") return;
    node.ariaBusy = "true";
    clearRefusal(node);
    await submit().catch((error) => showRefusal(node, error));
    node.ariaBusy = null;
  };
  /** @param {KeyboardEvent} event */
  const onkeydown = (event) => {
    if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    node.requestSubmit();
  };
  /** @param {FieldEvent} event */
  const oninput = ({ target }) => clearRefusal(target.closest("[data-path]") ?? target);
  const foot = el(
    "div",
    { class: "form-foot" },
    el("div", { class: "refusal", role: "alert" }),
    el("div", { class: "row end" }, buttons),
  );
  const node = el("form", { class: "form", onsubmit, onkeydown, oninput }, fields, foot);
  // Browsers can't point at a field that is folded away.
  node.addEventListener("invalid", ({ target }) => unfold(/** @type {Element} */ (target)), true);
  return node;
}

/** @param {Element} control */
function unfold(control) {
  control.closest("details")?.setAttribute("open", "");
}

/** @param {Element} root */
function clearRefusal(root) {
  for (const node of root.querySelectorAll(".field-error, .refusal > *")) node.remove();
  for (const node of root.querySelectorAll("[aria-invalid]")) {
    node.removeAttribute("aria-invalid");
    node.removeAttribute("aria-errormessage");
  }
}

/**
 * Puts each message of `error` beside its field, and the rest above the form's buttons.
 * @param {Element} root made by {@link form}
 * @param {Error & {fields?: api.Problem["errors"], next?: Child}} error `next` leads on from it
 */
export function showRefusal(root, error) {
  clearRefusal(root);
  const rest = error.fields?.length ? [] : [error.message];
  for (const { path, message } of error.fields ?? []) {
    const node = fieldAt(root, path);
    const control = node?.querySelector("input, select, textarea");
    if (!node || !control) {
      rest.push(`${path} ${message}`);
      continue;
    }
    const id = newId();
    node.append(el("p", { class: "field-error", id, role: "alert" }, forPage(message)));
    control.setAttribute("aria-invalid", "true");
    control.setAttribute("aria-errormessage", id);
    unfold(control);
  }
  show(mustFind(".refusal", root), rest.map((text) => el("p", {}, forPage(text))), error.next);
  find("[aria-invalid]", root)?.focus();
}

/**
 * A dialog with fields, set to `value`. It stays open until `submit` has succeeded, and resolves with what that
 * returned; with null when it is left, or nothing was changed.
 * @template Answer
 * @param {string} title
 * @param {{text?: string, fields: Child, confirm: string} & Sending<Answer>} options
 * @returns {Promise<Answer | null>}
 */
export function formDialog(title, { text, fields, confirm, ...sending }) {
  /** @type {PromiseWithResolvers<Answer | null>} */
  const { promise, resolve } = Promise.withResolvers();
  /** @type {Promise<Answer | null> | null} */
  let sent = null;
  const node = form({
    fields,
    buttons: [
      button("Cancel", () => dialog.close()),
      el("button", { class: "button primary" }, confirm),
    ],
    submit: async () => {
      resolve(await (sent = send()));
      dialog.close();
    },
  });
  let base = {};
  const send = sender(node, {
    read: () => readFields(node, base),
    write: (value) => writeFields(node, base = value),
  }, sending);
  const dialog = modal(title, text && el("p", {}, text), node);
  dialog.classList.add("roomy");
  // Leaving doesn't take back a request that is under way, and its answer may be a secret that is shown only once.
  /** @param {Error} error */
  const report = (error) => (toast(error.message, "bad"), null);
  dialog.addEventListener("close", () => {
    resolve(node.ariaBusy === "true" && sent ? sent.catch(report) : null);
  });
  return promise;
}

/**
 * For `catch`, where an answer has a secret that is shown only once: says what to do if that answer was lost.
 * @param {string} advice
 * @returns {(error: ApiError) => never}
 */
export function ifSecretLost(advice) {
  return (error) => {
    if (error.mayBeDone) error.message += ` ${advice}`;
    throw error;
  };
}

/**
 * For a dialog's `submit` that would drop or lock something: asks first, and throws if the user declines, so the form
 * stays. Who has left the form meanwhile has declined.
 * @param {string} title
 * @param {{text: string, confirm: string}} question
 */
export async function askFirst(title, question) {
  const isLeft = find("dialog[open]") === null;
  const agreed = isLeft ? null : await ask(title, { ...question, kind: "danger" });
  if (agreed === null) throw new Error("Nothing was changed.");
}

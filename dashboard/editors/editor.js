/**
 * Editor: a page on which one request is written, in a form or as JSON, with a preview beside it.
 *
 * An editor in which something was typed is kept while one looks at other pages, until it is sent or cancelled.
 * @module
 */
import { part } from "../api.js";
import { jsonField } from "../forms/fields.js";
import { form, readFields, sender, showRefusal, writeFields } from "../forms/form.js";
import { button, crumb, el, empty, failure, link, loading, show, toast } from "../parts/dom.js";
import { settings } from "../settings.js";

/** @import { FormValue } from "../forms/form.js" */

/**
 * @typedef {object} Editor
 * @property {object} value the request to begin with
 * @property {() => Promise<object>} [current] reads `value` again, if that exists and is edited
 * @property {() => Promise<unknown>} [resume] renews its choices when one comes back from another page
 * @property {import("../parts/dom.js").Child} fields
 * @property {(body: FormValue) => void} [arrange] shows the fields that a request needs, once they are set to it
 * @property {{node: Element, update: (body: FormValue) => unknown}} preview
 * @property {string} confirm
 * @property {(body: FormValue) => Promise<{path: string, said: string, warnings?: readonly string[]}>} submit
 */

/** The pause in typing after which the preview follows, ms. */
const PREVIEW_MS = 200;
/** @type {Map<string, {node: Element, toggle: Element} & Pick<Editor, "resume">>} by key and address */
const drafts = new Map();

/**
 * Draws what `make` gives below a heading, for keys that may write.
 * @param {import("../app.js").Page} page
 * @param {{title: string, back: [path: string, label: string]}} place
 * @param {(head: HTMLElement) => Promise<Element> | Element} make
 */
export async function writingPage(page, { title, back }, make) {
  const head = page.head(title);
  head.prepend(crumb(...back));
  const body = el("div", {}, loading());
  show(page.view, head, body);
  try {
    const mayWrite = (await settings())?.key.scopes.includes("write") ?? true;
    show(
      body,
      mayWrite
        ? await make(head)
        : empty("You have read-only access", "This needs the write scope."),
    );
  } catch (error) {
    show(body, failure(error, () => writingPage(page, { title, back }, make)));
  }
}

/**
 * The page of the editor that `load` gives.
 * @param {import("../app.js").Page} page
 * @param {{title: string, back: [path: string, label: string]}} place
 * @param {() => Promise<Editor> | Editor} load
 */
export function editorPage(page, place, load) {
  const { hash } = location;
  writingPage(page, place, async (head) => {
    // A refused key is replaced without a reload, perhaps by somebody else's.
    const address = `${(await settings())?.key.name} ${hash}`;
    const draft = drafts.get(address);
    const { node, toggle } = draft ?? openEditor(await load(), { address, back: place.back[0] });
    await draft?.resume?.();
    head.lastElementChild?.append(toggle);
    if (draft === undefined) return node;
    const note = el("p", { class: "note" }, "This is what you typed before. Cancel discards it.");
    return el("div", { class: "stack" }, note, node);
  });
}

/**
 * @param {Editor} editor
 * @param {{address: string, back: string}} place
 */
function openEditor(editor, { address, back }) {
  const views = twoViews(editor, (error) => showRefusal(fields, error));
  /** @type {number | undefined} */
  let timer;
  /** @param {string} path */
  const leave = (path) => {
    clearTimeout(timer);
    drafts.delete(address);
    if (node.isConnected) location.hash = path;
  };
  const fields = form({
    fields: views.nodes,
    buttons: [
      button("Cancel", () => leave(back)),
      el("button", { class: "button primary" }, editor.confirm),
    ],
    submit: async () => {
      const done = await send();
      if (done === null) return leave(back);
      toast(done.said);
      for (const warning of done.warnings ?? []) toast(warning, "bad");
      leave(done.path);
    },
  });
  const node = el("div", { class: "editor" }, fields, editor.preview.node);
  const draft = { node, toggle: views.toggle, resume: editor.resume };
  const follow = () => {
    try {
      editor.preview.update(views.read());
      editor.preview.node.classList.remove("stale");
    } catch {
      // Half-typed JSON; submitting says where.
      editor.preview.node.classList.add("stale");
    }
  };
  const followSoon = () => {
    clearTimeout(timer);
    timer = setTimeout(follow, PREVIEW_MS);
  };
  fields.addEventListener("input", () => (drafts.set(address, draft), followSoon()));
  /** @param {object} body */
  const write = (body) => (views.open(body), followSoon());
  const send = sender(fields, { read: views.read, write }, editor);
  follow();
  return draft;
}

/**
 * The form and the JSON, of which one is shown.
 * @param {Editor} editor
 * @param {(error: Error) => void} refuse
 */
function twoViews({ fields, arrange = (_) => {} }, refuse) {
  const asForm = el("div", { class: "form" }, fields);
  const hint = "The request body. It can use any field of the API.";
  const asJson = el(
    "div",
    { class: "card form" },
    jsonField("Request", "request", { rows: 20, hint }),
  );
  let base = {};
  const read = () => asJson.hidden ? readFields(asForm, base) : readFields(asJson).request ?? {};
  /** @param {object} body @param {boolean} [isJson] */
  const write = (body, isJson = false) => {
    if (isJson) writeFields(asJson, { request: body });
    else {
      writeFields(asForm, base = body);
      arrange(body);
    }
    [asForm.hidden, asJson.hidden] = [isJson, !isJson];
    buttons.forEach((one, at) => one.ariaPressed = String(isJson === (at === 1)));
  };
  const buttons = ["Form", "JSON"].map((label) =>
    button(label, () => {
      try {
        write(read(), label === "JSON");
      } catch (error) {
        refuse(error.fields ? error : new Error("The form can't show this JSON."));
      }
    })
  );
  const toggle = el("div", { class: "segments", role: "group", "aria-label": "Edit as" }, buttons);
  /** @param {object} body */
  const open = (body) => {
    try {
      write(body);
    } catch {
      write(body, true);
    }
  };
  return { nodes: [asForm, asJson], toggle, read, open };
}

/**
 * A card of fields.
 * @param {string} title
 * @param {...import("../parts/dom.js").Child} fields
 */
export function section(title, ...fields) {
  return el("section", { class: "card form" }, el("h2", {}, title), fields);
}

/**
 * For `catch`: a refusal that names a thing that exists links to it.
 * @param {"job" | "flow"} thing
 * @returns {(error: import("../api.js").ApiError) => never}
 */
export function linkingTo(thing) {
  return (error) => {
    const { id } = error;
    const next = id && el("p", {}, link(`/${thing}s/${part(id)}`, `Open the ${thing} that exists`));
    throw Object.assign(error, { next });
  };
}

/**
 * Groups: fields that hold other fields: an object, and a list of objects.
 * @module
 */
import { button, el, mustFind, show } from "../parts/dom.js";
import { bind, readFields, writeFields } from "./form.js";

/** @import * as api from "../api_types.ts" */
/** @import { FormValue } from "./form.js" */

/**
 * An object, whose members without a field are kept.
 * @param {api.FieldPath} path
 * @param {...import("../parts/dom.js").Child} fields
 */
export function groupField(path, ...fields) {
  const node = el("div", { class: "form" }, fields);
  let base = {};
  return bind(node, path, {
    read: () => readFields(node, base),
    write: (value = {}) => writeFields(node, base = value),
  });
}

/**
 * A list of objects. `noun` is what one is called, `fields` makes its fields, and `next` the value of a new one.
 * `expand` makes an object of a short form. `kind` is "boxes" or "rows".
 * @param {api.FieldPath} path
 * @param {{noun: string, kind: string, fields: () => import("../parts/dom.js").Child, next?: () => object,
 *   expand?: (value: FormValue) => object}} options
 */
export function repeatedField(path, { noun, kind, fields, next = () => ({}), expand = Object }) {
  const items = el("div", { class: `form ${kind}` });
  const number = () =>
    [...items.children].forEach((one, at) => {
      one.setAttribute("data-path", String(at));
      one.ariaLabel = `${noun} ${at + 1}`;
      mustFind(":scope > button", one).ariaLabel = `Remove ${noun} ${at + 1}`;
    });
  const changed = () => items.dispatchEvent(new Event("input", { bubbles: true }));
  const item = () => {
    const remove = () => (one.remove(), number(), add.focus(), changed());
    const one = groupField("", fields(), button("✕", remove, { kind: "remove" }));
    one.role = "group";
    return one;
  };
  const add = button(`Add a ${noun}`, () => {
    const one = item();
    writeFields(one, next());
    items.append(one);
    number();
    mustFind("input", one).focus();
    changed();
  }, { "data-repeats": true });
  return bind(el("div", { class: "repeated" }, items, add), path, {
    read: () => items.children.length === 0 ? undefined : Object.values(readFields(items)),
    write(values = []) {
      show(items, values.map(item));
      number();
      writeFields(items, values.map(expand));
    },
  });
}

/**
 * Groups: fields that hold other fields: an object, and a list of objects.
 * @module
 */
import { button, el, show } from "../parts/dom.js";
import { bind, readFields, writeFields } from "./form.js";

/**
 * An object, whose members without a field are kept.
 * @param {string} path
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
 * @param {string} path
 * @param {{noun: string, kind: string, fields: () => import("../parts/dom.js").Child, next?: () => any,
 *   expand?: (value: any) => any}} options
 */
export function repeatedField(path, { noun, kind, fields, next = () => ({}), expand = Object }) {
  const items = el("div", { class: `form ${kind}` });
  const number = () =>
    [...items.children].forEach((one, at) => {
      one.dataset.path = at;
      one.ariaLabel = `${noun} ${at + 1}`;
      one.lastChild.ariaLabel = `Remove ${noun} ${at + 1}`;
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
    one.querySelector("input").focus();
    changed();
  });
  return bind(el("div", { class: "repeated" }, items, add), path, {
    read: () => items.children.length === 0 ? undefined : Object.values(readFields(items)),
    write(values = []) {
      show(items, values.map(item));
      number();
      writeFields(items, values.map(expand));
    },
  });
}

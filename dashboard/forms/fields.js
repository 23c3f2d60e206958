/**
 * Fields: the controls of forms, each for one path of a request's body.
 *
 * A field that nobody has changed gives back the very value that it was set to, whatever its text leaves out.
 * @module
 */
import { parseJson } from "../api.js";
import { el, findAll, select, show } from "../parts/dom.js";
import { LOCAL_ZONE } from "../parts/format.js";
import { instantOf, wallTime, zoneNamed } from "../parts/zones.js";
import { bind, newId } from "./form.js";

/** @import * as api from "../api_types.ts" */
/** @import { Attributes, Child } from "../parts/dom.js" */
/** @import { FormValue } from "./form.js" */

/**
 * `hint` stands below the control; `suggest` is offered while one types; `parse` and `format` convert between a text
 * that isn't empty and the value; `zone` is the time zone in which the text is meant. All else are attributes of the control.
 * @typedef {{hint?: import("../parts/dom.js").Child, suggest?: string[] | Promise<string[]>,
 *   zone?: () => string, parse?: (text: string) => unknown, format?: (value: FormValue) => string} & Attributes} Options
 */

/** @type {[unit: string, ms: number][]} */
const UNITS = [["d", 86_400_000], ["h", 3_600_000], ["m", 60_000], ["s", 1_000]];

/**
 * @param {HTMLInputElement | HTMLTextAreaElement | HTMLSelectElement} control
 * @param {{label: string, path: api.FieldPath, hint: Child} & Pick<Options, "zone">
 *   & Required<Pick<Options, "parse" | "format">>} options
 */
function labelled(control, { label, path, hint, zone, parse, format }) {
  const id = control.id = newId();
  if (hint) control.setAttribute("aria-describedby", `${id}-hint`);
  const node = el(
    "div",
    { class: "field" },
    el("label", { for: id }, label),
    control,
    hint ? el("small", { id: `${id}-hint` }, hint) : null,
  );
  const set = { text: "", value: undefined, zone: "" };
  return bind(node, path, {
    format,
    write(value) {
      control.value = value === undefined ? "" : format(value);
      if (control instanceof HTMLSelectElement && control.selectedIndex === -1) {
        control.selectedIndex = 0;
      }
      Object.assign(set, { text: control.value, value, zone: zone?.() ?? "" });
    },
    read() {
      const isAsSet = control.value === set.text && (zone?.() ?? "") === set.zone;
      if (isAsSet && set.value !== undefined) return set.value;
      return control.value.trim() === "" ? undefined : parse(control.value.trim());
    },
  });
}

/**
 * Text; with `rows`, of several lines.
 * @param {string} label
 * @param {api.FieldPath} path
 * @param {Options} [options]
 */
export function textField(label, path, options = {}) {
  const { hint, suggest, zone, parse = String, format = String, ...attributes } = options;
  const plain = { autocomplete: "off", autocapitalize: "off", spellcheck: "false" };
  const control = el("rows" in attributes ? "textarea" : "input", { ...plain, ...attributes });
  const node = labelled(control, { label, path, hint, zone, parse, format });
  if (suggest !== undefined) {
    const list = node.appendChild(el("datalist", { id: newId() }));
    control.setAttribute("list", list.id);
    /** @param {string[]} values */
    const offer = (values) => show(list, values.map((value) => el("option", { value })));
    // Without suggestions one can still type.
    Promise.resolve(suggest).then(offer, () => {});
  }
  return node;
}

/** A whole number. @type {typeof textField} */
export const numberField = (label, path, options) =>
  textField(label, path, { type: "number", parse: Number, ...options });

/** A duration such as `90s`; it may be set in ms. @type {typeof textField} */
export const durationField = (label, path, options) =>
  textField(label, path, { parse: parseDuration, format: durationText, ...options });

/**
 * The node would take a bare number for ms, which few mean.
 * @param {string} text
 */
function parseDuration(text) {
  if (!/^\d+(\.\d+)?$/.test(text)) return text;
  if (Number(text) === 0) return 0;
  throw new Error(`needs a unit, such as ${text}s, ${text}m or ${text}h`);
}

/**
 * A duration as the API reads it, exactly.
 * @param {number | string} value
 */
export function durationText(value) {
  if (typeof value !== "number") return value;
  const [unit, size] = UNITS.find(([, ms]) => value % ms === 0) ?? ["ms", 1];
  return `${value / size}${value === 0 ? "s" : unit}`;
}

/** A moment, typed in `zone`, or else in the browser's. @type {typeof textField} */
export const momentField = (label, path, options = {}) => {
  const { zone = () => LOCAL_ZONE } = options;
  return textField(label, path, {
    type: "datetime-local",
    step: 1,
    hint: options.zone ? "In the schedule's time zone." : `In your time zone, ${LOCAL_ZONE}.`,
    parse(text) {
      const iso = instantOf(text, zone());
      if (iso !== undefined) return iso;
      throw new Error(`does not exist in ${zone()}: daylight saving skips it`);
    },
    format: (moment) => wallTime(moment, zone()),
    ...options,
  });
};

/** A time zone; a city's name is enough. @type {typeof textField} */
export const zoneField = (label, path, options) =>
  textField(label, path, {
    suggest: ["UTC", ...Intl.supportedValuesOf("timeZone")],
    parse: zoneNamed,
    ...options,
  });

/** Texts with commas or line breaks between them. @type {typeof textField} */
export const listField = (label, path, options) =>
  textField(label, path, {
    parse: (text) => text.split(/[,\n]/).map((one) => one.trim()).filter((one) => one !== ""),
    format: (values) => [values].flat().join(", "),
    ...options,
  });

/** Any JSON; numbers keep all their digits. @type {typeof textField} */
export const jsonField = (label, path, options) =>
  textField(label, path, {
    rows: 4,
    class: "mono",
    parse(text) {
      try {
        return parseJson(text);
      } catch (error) {
        throw new Error(`is not JSON: ${error.message}`);
      }
    },
    format: (value) => JSON.stringify(value, null, 2),
    ...options,
  });

/**
 * One of `choices`, which are `[value, label]`; the value "" is left out of the body.
 * @param {string} label
 * @param {api.FieldPath} path
 * @param {{choices: string[][]} & Options} options
 */
export function selectField(label, path, { choices, hint, ...attributes }) {
  const control = select(choices, choices[0][0], attributes);
  return labelled(control, { label, path, hint, parse: String, format: String });
}

/**
 * True or false.
 * @param {string} label
 * @param {api.FieldPath} path
 * @param {{hint?: string, omitted?: boolean}} [options] `omitted`: false is left out of the body
 */
export function checkField(label, path, { hint = "", omitted = false } = {}) {
  const box = el("input", { type: "checkbox" });
  const text = el("span", {}, el("b", {}, label), ` ${hint}`);
  const node = el("div", { class: "field" }, el("label", { class: "choice" }, box, text));
  return bind(node, path, {
    read: () => box.checked || (omitted ? undefined : false),
    write: (on) => box.checked = on === true,
  });
}

/**
 * Any number of `choices`, as a list; none is left out of the body. Values that it is set to become choices too.
 * Its method `offer` replaces the choices.
 * @param {string} label
 * @param {api.FieldPath} path
 * @param {{choices: readonly string[], hint?: Child, required?: boolean}} options
 */
export function choicesField(label, path, { choices, hint, required = false }) {
  const boxes = el("div", { class: "choices" });
  /** @type {string | string[] | undefined} */
  let set;
  /** @param {string | string[]} [values] */
  const draw = (values) => {
    const ticked = [values ?? []].flat();
    /** @param {string} value */
    const box = (value) =>
      el("input", { type: "checkbox", value, checked: ticked.includes(value) });
    const all = [...new Set([...choices, ...ticked])];
    show(boxes, all.map((one) => el("label", { class: "choice" }, box(one), el("b", {}, one))));
  };
  const chosen = () =>
    findAll("input", boxes).filter(({ checked }) => checked).map(({ value }) => value);
  const read = () => {
    const values = chosen();
    if (required && values.length === 0) throw new Error("choose at least one");
    if (new Set(values).symmetricDifference(new Set([set ?? []].flat())).size === 0) return set;
    return values.length === 0 ? undefined : values;
  };
  draw();
  const parts = [el("legend", {}, label), boxes, hint ? el("small", {}, hint) : null];
  const node = bind(el("fieldset", { class: "field" }, parts), path, {
    read,
    write: (values) => draw(set = values),
    format: (values) => [values].flat().join(", "),
  });
  /** @param {readonly string[]} others */
  const offer = (others) => (choices = others, draw(chosen()));
  return Object.assign(node, { offer });
}

/**
 * Fields side by side, as far as there is room.
 * @param {...import("../parts/dom.js").Child} fields
 */
export function fieldRow(...fields) {
  return el("div", { class: "field-row" }, fields);
}

/**
 * Fields that few need, folded away.
 * @param {string} summary
 * @param {...import("../parts/dom.js").Child} fields
 */
export function folded(summary, ...fields) {
  return el("details", {}, el("summary", {}, summary), el("div", { class: "form" }, fields));
}

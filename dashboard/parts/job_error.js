/**
 * JobError: all that is known of an error.
 * @module
 */
import { plainText } from "../browse/code.js";
import { firstChars } from "./cut.js";
import { el, facts } from "./dom.js";

/** @import * as api from "../api_types.ts" */

/**
 * An error in one line.
 * @param {{name: string, message: string} | null} error
 */
export function errorText(error) {
  return error === null ? "No error was recorded" : `${error.name}: ${error.message}`;
}

/**
 * The same with its class in bold. A search for this text finds the error.
 * @param {{name: string, message: string}} error
 * @param {number} [charsMax] of the message
 */
export function errorTitle({ name, message }, charsMax = Infinity) {
  return [el("b", {}, `${name}:`), " ", el("bdi", {}, firstChars(message, charsMax))];
}

/**
 * An error with its fields, and below it what led to it and what it gathers.
 * @param {api.ErrorReport} error
 * @returns {HTMLElement}
 */
export function errorOf({ name, message, stack, code: known, details, cause, errors = [] }) {
  const below = [
    ...(cause ? [{ title: "Caused by", one: cause }] : []),
    ...errors.map((one) => ({ title: "Inner error", one })),
  ];
  const fields = Object.entries({ code: known, ...details });
  return el(
    "div",
    { class: "stack" },
    stack ? plainText(stack, "Stack") : el("p", {}, errorTitle({ name, message })),
    fields.some(([, value]) => value !== undefined)
      ? facts(fields.map(([field, value]) => [field, factOf(field, value)]))
      : null,
    below.map(({ title, one }) => el("div", { class: "stack" }, el("b", {}, title), errorOf(one))),
  );
}

/**
 * What a program printed is shown as it stood.
 * @param {string} field
 * @param {unknown} value
 */
function factOf(field, value) {
  if (value === undefined) return null;
  const text = String(value);
  return text.includes("\n") ? plainText(text, field) : text;
}

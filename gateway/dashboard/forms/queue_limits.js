/**
 * QueueLimits: the dialogs in which a queue, or one key of it, is limited.
 * @module
 */
import { call, part } from "../api.js";
import { toast } from "../parts/dom.js";
import { durationText, fieldRow, numberField, textField } from "./fields.js";
import { formDialog } from "./form.js";

const RATE = /^(\d+) *(?:\/|per) *(.+)$/;
const NONE = { concurrency: null, rate: null };

/**
 * 600 per minute.
 * @param {{limit: number, per: string | number}} rate
 */
export function rateText({ limit, per }) {
  return `${limit} per ${durationText(per)}`;
}

function parseRate(text) {
  const [, limit, per] = RATE.exec(text) ?? [];
  if (limit === undefined) throw new Error("must be like 600 per minute, or 5 per 10s");
  return { limit: Number(limit), per };
}

function limitFields(prefix = "", whose = "") {
  return fieldRow(
    numberField(`Jobs${whose} at once`, `${prefix}concurrency`, { min: 1, max: 100_000 }),
    textField(`Starts${whose} in a span of time`, `${prefix}rate`, {
      hint: "Such as 600 per minute.",
      parse: parseRate,
      format: rateText,
    }),
  );
}

async function put(name, body) {
  await call("PUT", `/queue/${part(name)}`, { body });
  toast(`${name} is changed`);
}

/**
 * The limits of a queue, and of each of its keys.
 * @param {any} queue null: a new one
 * @param {string[]} [taken] names that a new one can't have
 */
export function editLimits(queue, taken = []) {
  return formDialog(queue === null ? "New queue" : `Limits of ${queue.name}`, {
    text: "Limits hold for all nodes together. Empty: no limit.",
    fields: [
      queue === null && textField("Name", "name", { required: true }),
      limitFields(),
      limitFields("perKey.", " of each key"),
    ],
    value: queue ?? {},
    confirm: "Set",
    submit({ name = "", concurrency = null, rate = null, perKey }) {
      if (taken.includes(name)) throw new Error(`There is a queue ${name} already.`);
      return put(name, { concurrency, rate, perKey: { ...NONE, ...perKey } });
    },
  });
}

/**
 * The limits of one key.
 * @param {any} queue
 * @param {string} [key] one that has limits already
 */
export function editKeyLimits({ name, keys }, key) {
  const isNew = key === undefined;
  return formDialog(isNew ? `Limit one key of ${name}` : `Limits of ${key} in ${name}`, {
    text:
      "They go before the limits of each key, and may be lower or higher. Empty: as for each key.",
    fields: [
      isNew &&
      textField("Concurrency key", "key", {
        required: true,
        hint: "The concurrencyKey of the jobs: a tenant, say.",
      }),
      limitFields(),
    ],
    value: isNew ? {} : { key, ...keys[key] },
    confirm: "Set",
    submit({ key = "", ...limits }) {
      if (isNew && Object.keys(limits).length === 0) throw new Error("Give at least one limit.");
      return put(name, { keys: { [key]: isNew ? limits : { ...NONE, ...limits } } });
    },
  });
}

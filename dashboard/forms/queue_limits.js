/**
 * QueueLimits: the dialogs in which a queue, or one tenant of it, is limited.
 * @module
 */
import { ApiError, call, get, part } from "../api.js";
import { forPage } from "../parts/advice.js";
import { ask, forDialog } from "../parts/dialogs.js";
import { act, el, table, toast } from "../parts/dom.js";
import { checkField, durationText, fieldRow, numberField, textField } from "./fields.js";
import { formDialog } from "./form.js";
import { nameField } from "./name_field.js";

/** @import * as api from "../api_types.ts" */

const RATE = /^(\d+|\d{1,3}(?:,\d{3})+) *(?:jobs? *)?(?:\/|per|an? |every) *(.+)$/i;
const CHANGE_COLUMNS = [{ label: "Setting" }, { label: "Now" }, { label: "After the reset" }];
const BURST = /^(.*?)[ ,]*burst[ :]*(.*)$/i;

/**
 * 600 per minute.
 * @param {NonNullable<api.Queue["rate"]>} rate
 */
export function rateText(rate) {
  return `${rate.limit} ${paceText(rate)}`;
}

/**
 * What follows a rate's limit: "per second, burst 1".
 * @param {NonNullable<api.Queue["rate"]>} rate
 */
export function paceText({ per, burst }) {
  return `per ${durationText(per)}${burst === undefined ? "" : `, burst ${burst}`}`;
}

/** @param {string} text */
export function parseRate(text) {
  const [, pace = text, burstText] = BURST.exec(text) ?? [];
  const [, limit, per] = RATE.exec(pace) ?? [];
  if (limit === undefined) throw new Error("must be like 100/min, 600 per hour or 5 per 10s");
  const rate = { limit: Number(limit.replaceAll(",", "")), per };
  if (burstText === undefined) return rate;
  // The node's refusal wouldn't say which part of this field is wrong.
  const burst = Number(burstText.replaceAll(/,(?=\d{3})/g, ""));
  if (Number.isInteger(burst) && burst >= 1 && burst <= rate.limit) return { ...rate, burst };
  throw new Error(`the burst must be a whole number from 1 to ${rate.limit}`);
}

/**
 * @param {"" | "perKey."} [prefix]
 * @param {string} [whose]
 */
function limitFields(prefix = "", whose = "") {
  return fieldRow(
    numberField(`Concurrency${whose}`, `${prefix}concurrency`, {
      min: 1,
      max: 100_000,
      hint: "Maximum jobs running at once.",
    }),
    textField(`Rate limit${whose}`, `${prefix}rate`, {
      hint: 'Jobs started, such as 100/min. "10/s, burst 1" spaces them evenly.',
      parse: parseRate,
      format: rateText,
    }),
  );
}

/**
 * @param {string} name
 * @param {api.Body<"PUT", "/queue/{id}">} body
 */
async function put(name, body) {
  const { warnings = [] } = await call("PUT", `/queue/${part(name)}`, { body });
  toast(`Saved ${name}`);
  for (const text of warnings) toast(`Warning: ${text}.`, "bad");
}

/**
 * What a dialog says about the queue's section of the configuration, if it has one.
 * @param {api.Queue} queue
 */
function configurationNote({ limitsFrom, warnings = [] }) {
  const usual = limitsFrom === "store"
    ? "This queue's limits were changed through the API, so edits of cluster.json don't apply until you reset it."
    : "This queue's limits come from cluster.json. Once you set any here, edits of that file don't apply until you reset the queue.";
  const text = warnings[0] ? `Warning: ${forPage(warnings[0])}.` : usual;
  return limitsFrom && el("p", { class: "note" }, text);
}

/**
 * Tells whether it has limits that were set through the API.
 * @param {api.Queue} queue
 */
export function canBeReset({ limitsFrom, concurrency, rate, weight, perKey, keys }) {
  if (limitsFrom !== undefined) return limitsFrom === "store";
  const limits = [concurrency, rate, weight, keys, perKey.concurrency, perKey.rate, perKey.ordered];
  return limits.some(Boolean) || !perKey.inherit;
}

/**
 * Asks whether a queue is to follow the configuration again, or to have no limits if it isn't in there.
 * @param {api.Queue} queue
 * @param {() => unknown} load
 */
export async function resetLimits({ name, limitsFrom }, load) {
  const reset = (/** @type {boolean} */ dryRun) =>
    call("POST", `/queue/${part(name)}/reset`, { body: { dryRun } });
  const preview = await forDialog(reset(true));
  if (preview === undefined) return;
  const rows = (preview.changes ?? []).map(({ setting, from, to }) => ({
    cells: [setting, from, to],
  }));
  const answer = await ask(`Reset ${name}${limitsFrom ? " to cluster.json" : ""}?`, {
    text: (limitsFrom ? "The queue gets the file's limits, and follows later edits of it. " : "") +
      "All limits that were set here or through the API are dropped, also those of single tenants. A pause stays.",
    fields: [
      rows.length === 0
        ? el("p", { class: "note" }, "No limit changes now.")
        : table("What changes", CHANGE_COLUMNS, rows),
    ],
    confirm: "Reset the queue",
    kind: "danger",
  });
  if (answer) await act(() => reset(false), `${name} is reset`, load);
}

/**
 * The limits of a queue, and of each of its tenants.
 * @param {api.Queue | null} queue null: a new one
 */
export function editLimits(queue) {
  /** @param {api.Queue} queue */
  const limitsOf = ({ concurrency, rate, weight, perKey }) => ({
    concurrency,
    rate,
    weight,
    perKey,
  });
  return formDialog(queue === null ? "New queue" : `Limits of ${queue.name}`, {
    text:
      "Limits apply to all nodes together; leave a field empty for no limit. A tenant is a concurrency key of the queue's jobs.",
    fields: [
      queue === null ? nameField("name", { required: true }) : configurationNote(queue),
      limitFields(),
      limitFields("perKey.", " per tenant"),
      numberField("Weight", "weight", {
        min: 1,
        max: 100,
        hint:
          "While jobs wait for slots, a queue of weight 4 gets four turns for each turn of a queue of weight 1. Empty means 1.",
      }),
      checkField("Keep order", "perKey.ordered", {
        hint: "Each tenant's jobs run one at a time, in the order in which they were accepted.",
      }),
      checkField("Children inherit the tenant", "perKey.inherit", {
        hint:
          "Jobs that a tenant's job calls or submits into this queue get its key, and so its limits and its pause.",
      }),
    ],
    value: queue ? limitsOf(queue) : { perKey: { inherit: true } },
    current: queue ? async () => limitsOf(await get(`/queue/${part(queue.name)}`)) : undefined,
    confirm: "Set",
    /** @param {api.QueueUpdate & {name: string}} values */
    async submit({ name, ...limits }, changes) {
      if (queue !== null) return await put(queue.name, changes);
      const { queues } = await get("/queues");
      if (!queues.some((one) => one.name === name)) return await put(name, limits);
      throw new Error(`The queue ${name} already exists.`);
    },
  });
}

/**
 * The limits of one tenant.
 * @param {api.Queue} queue
 * @param {{key?: string, known?: string[]}} which without `key` it is asked for, and `known` ones are offered
 */
export function editTenantLimits(queue, { key, known = [] }) {
  const { name } = queue;
  const isNew = key === undefined;
  /** @param {api.Queue} queue */
  const limitsIn = ({ keys = {} }) => !isNew && Object.hasOwn(keys, key) ? keys[key] : {};
  const title = `${isNew ? "Limit a tenant" : `Limits of ${key}`} in queue "${name}"`;
  return formDialog(title, {
    text: "Overrides the per-tenant limits. Leave a field empty to keep that limit.",
    fields: [
      configurationNote(queue),
      isNew &&
      textField("Tenant", "key", {
        required: true,
        suggest: known,
        hint: "The concurrency key of the tenant's jobs.",
      }),
      limitFields(),
    ],
    value: limitsIn(queue),
    current: isNew ? undefined : async () => limitsIn(await get(`/queue/${part(name)}`)),
    confirm: "Set",
    async submit(_, { key: tenant = key, ...limits }) {
      if (isNew && Object.keys(limits).length === 0) throw new Error("Set at least one limit.");
      try {
        await put(name, { keys: { [tenant]: limits } });
      } catch (error) {
        if (!(error instanceof ApiError) || error.fields.length === 0) throw error;
        // The API names the fields as keys.TENANT.rate.per.
        const errors = error.fields.map(({ path, message }) => ({
          path: /\.(concurrency|rate)(\.limit|\.per|\.burst)?$/.exec(path)?.[1] ?? "key",
          message,
        }));
        throw new ApiError(400, { errors });
      }
    },
  });
}

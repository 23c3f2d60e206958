/**
 * PayloadField: the payload of a job that has run before. Completed steps keep their results, so changing it warns.
 * @module
 */
import { get, part } from "../api.js";
import { el, mustFind, show } from "../parts/dom.js";
import { jsonField } from "./fields.js";

const NAMED_MAX = 5;

/**
 * The field, and below it the warning; `advice` ends that. A ticked field `fromStart` in the same form hides it.
 * @param {{id: string, payload: unknown}} job
 * @param {{advice: string, rows?: number}} options
 */
export async function payloadField(job, { advice, rows = 4 }) {
  // Without them the payload can still be changed.
  const { steps } = await get(`/job/${part(job.id)}/steps`).catch(() => ({ steps: [] }));
  const field = jsonField("Payload", "payload", { rows });
  const names = [...new Set(steps.map(({ name }) => `"${name}"`))];
  if (names.length === 0) return field;
  const named = names.slice(0, NAMED_MAX).join(", ") + (names.length > NAMED_MAX ? ", …" : "");
  const text = `Completed steps (${named}) keep the results that they had with the old payload. `;
  const warning = el("div", { class: "caution", role: "status" });
  const input = mustFind("textarea", field);
  const original = job.payload === null ? "" : JSON.stringify(job.payload, null, 2);
  const update = () => {
    const isFromStart = Boolean(input.form?.querySelector('[data-path="fromStart"] :checked'));
    const isStale = input.value !== original && !isFromStart;
    show(warning, isStale && el("p", { class: "note" }, text + advice));
  };
  // The field has no form yet. The first input reaches the form after this.
  input.addEventListener("input", () => input.form?.addEventListener("input", update));
  return [field, warning];
}

/**
 * QueuePauses: pausing and resuming all queues at once, or all of a namespace.
 * @module
 */
import { post } from "../api.js";
import { selectField, textField } from "../forms/fields.js";
import { formDialog } from "../forms/form.js";
import { settings } from "../settings.js";
import { act, button, el } from "./dom.js";

/** @import * as api from "../api_types.ts" */

/**
 * The button that pauses them. A key with namespaces chooses one of its own.
 * @param {() => unknown} load
 */
export function pauseAllButton(load) {
  const pause = async () => {
    const own = (await settings())?.key.namespaces ?? null;
    await formDialog("Pause all queues?", {
      text: "No job starts until they are resumed, not even in new queues. Running jobs continue.",
      fields: own === null
        ? textField("Only this namespace (optional)", "namespace", {
          hint: "For example, acme pauses the queues acme and acme.mail.",
        })
        : selectField("Namespace", "namespace", { choices: own.map((name) => [name, name]) }),
      confirm: "Pause the queues",
      submit: (body) => post("/queues/pause", body),
    });
    load();
  };
  return button("Pause all…", pause, { needs: "admin" });
}

/**
 * A note for each such pause, with the button that ends it.
 * @param {api.QueuePauses} paused as `GET /queues` tells it
 * @param {() => unknown} load
 */
export function pauseNotes({ all, namespaces }, load) {
  return [...all ? [undefined] : [], ...namespaces].map((namespace) => {
    const resume = () => act(() => post("/queues/resume", { namespace }), "Resumed", load);
    return el(
      "div",
      { class: "note row" },
      namespace === undefined ? "All queues are paused." : `The queues of ${namespace} are paused.`,
      button(`Resume ${namespace ?? "all"}`, resume, {
        needs: namespace === undefined ? "admin cluster" : "admin",
      }),
    );
  });
}

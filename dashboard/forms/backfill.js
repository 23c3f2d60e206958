/**
 * The dialog that creates a schedule's jobs for past times.
 * @module
 */
import { post } from "../api.js";
import { ask } from "../parts/dialogs.js";
import { act } from "../parts/dom.js";
import { many } from "../parts/format.js";

/** @import * as api from "../api_types.ts" */

/**
 * @param {`/schedule/${api.Placeholder}`} path
 * @param {() => unknown} load
 */
export async function backfill(path, load) {
  const values = await ask("Backfill", {
    text: "Creates the missing jobs for past times in this range, in your local time.",
    fields: [{ label: "From", name: "from", type: "datetime-local", required: true }, {
      label: "To",
      name: "to",
      type: "datetime-local",
      required: true,
    }],
    confirm: "Backfill",
  });
  if (values === null) return;
  await act(
    async () => {
      const to = new Date(values.to).toISOString();
      let made = 0;
      /** @type {string | null} */
      let from = new Date(values.from).toISOString();
      while (from !== null) {
        /** @type {api.ScheduleBackfilled} */
        const answer = await post(`${path}/backfill`, { from, to });
        made += answer.jobIds.length;
        from = answer.next;
      }
      return made;
    },
    (made) => `Created ${many(made, "job")}`,
    load,
  );
}

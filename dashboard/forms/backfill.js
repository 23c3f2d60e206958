/**
 * The dialog that creates a schedule's jobs for past times.
 * @module
 */
import { part, post } from "../api.js";
import { toast } from "../parts/dom.js";
import { many } from "../parts/format.js";
import { fieldRow, momentField } from "./fields.js";
import { formDialog } from "./form.js";

/** @import * as api from "../api_types.ts" */

/**
 * @param {api.Schedule} schedule
 * @param {() => unknown} load
 */
export async function backfill({ id, timezone }, load) {
  const hint = `In the schedule's time zone, ${timezone}.`;
  const bound = { required: true, zone: () => timezone, hint };
  const made = await formDialog("Backfill", {
    text: "Creates the missing jobs for past times in this range.",
    fields: fieldRow(momentField("From", "from", bound), momentField("To", "to", bound)),
    confirm: "Backfill",
    /** @param {{from: string | null, to: string}} range */
    async submit({ from, to }) {
      let made = 0;
      while (from !== null) {
        /** @type {api.ScheduleBackfilled} */
        const answer = await post(`/schedule/${part(id)}/backfill`, { from, to });
        made += answer.jobIds.length;
        from = answer.next;
      }
      return made;
    },
  });
  if (made !== null) toast(`Created ${many(made, "job")}`);
  await load();
}

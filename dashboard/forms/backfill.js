/**
 * The dialog that creates a schedule's jobs for past times.
 * @module
 */
import { part, post } from "../api.js";
import { toast } from "../parts/dom.js";
import { many } from "../parts/format.js";
import { fieldRow, momentField } from "./fields.js";
import { askFirst, formDialog } from "./form.js";

/** @import * as api from "../api_types.ts" */

/** Requests that count a range, each about 1,000 jobs. */
const COUNTS_MAX = 50;

/**
 * @param {api.Schedule} schedule
 * @param {() => unknown} load
 */
export async function backfill({ id, timezone }, load) {
  const hint = `In the schedule's time zone, ${timezone}.`;
  const bound = { required: true, zone: () => timezone, hint };
  const made = await formDialog("Backfill", {
    text: "Creates the missing jobs for past times in this range. You see how many first.",
    fields: fieldRow(momentField("From", "from", bound), momentField("To", "to", bound)),
    confirm: "Backfill",
    /** @param {api.ScheduleBackfill} range */
    async submit(range) {
      const { jobs, isCut } = await send(id, { ...range, dryRun: true }, COUNTS_MAX);
      if (jobs === 0 && !isCut) throw new Error("No time in this range lacks a job.");
      await askFirst(`Create ${isCut ? "at least " : ""}${many(jobs, "job")}?`, {
        text: "They are due at once, and don't wait for each other.",
        confirm: jobs === 1 ? "Create the job" : "Create the jobs",
      });
      return (await send(id, range)).jobs;
    },
  });
  if (made !== null) toast(`Created ${many(made, "job")}`);
  await load();
}

/**
 * A long range takes several requests.
 * @param {string} id
 * @param {api.ScheduleBackfill} request
 * @param {number} [requestsMax]
 */
async function send(id, request, requestsMax = Infinity) {
  let jobs = 0;
  /** @type {string | null} */
  let from = request.from;
  for (let sent = 0; from !== null && sent < requestsMax; sent++) {
    /** @type {api.ScheduleBackfilled} */
    const answer = await post(`/schedule/${part(id)}/backfill`, { ...request, from });
    jobs += answer.jobIds.length;
    from = answer.next;
  }
  return { jobs, isCut: from !== null };
}

/**
 * FailureCommands: the failures inbox and searches on the command line.
 * @module
 */
import { firstChars } from "../../runtime/cut.ts";
import { merged } from "../../sdk/typescript/client/action_counts.ts";
import { stringifyValue } from "../../runtime/json/values.ts";
import type { Query } from "../../sdk/typescript/client/address.ts";
import { FILTER, FILTER_MEANINGS, jobFilter } from "../arguments/job_filter.ts";
import {
  type Answer,
  type Commands,
  EXIT,
  given,
  jsonBody,
  type ProgramPlan,
  queryText,
  readCount,
  type RunProgram,
} from "../command.ts";
import { bulkRequest, onGroup } from "../bulk/bulk_commands.ts";
import { connect } from "../connection.ts";
import { errorLine } from "../error_text.ts";
import { table } from "../table.ts";
import type { World } from "../world.ts";
import { groupCard, groupTable, mentionRetrying } from "./failure_groups.ts";

const GROUP = "billing~0k3f9a2c1x";
/** Jobs of a search unless more are asked for, and of one of its requests. */
const FOUND_DEFAULT = 50;

/** Prints jobs as they are found. */
const search: RunProgram = async (plan, world) => {
  const client = connect(plan, world);
  const limit = readCount("limit", plan.values.limit, { fallback: FOUND_DEFAULT, max: 1_000_000 });
  let query: Query = { ...filterOf(plan, world), search: plan.operands[0] ?? "" };
  for (let left = limit; left > 0;) {
    const { jobs, cursor } = await client.jobs({
      ...query,
      limit: String(Math.min(left, FOUND_DEFAULT)),
    });
    const rows = jobs.map((
      { id, state, name, error, payload },
    ) => [id, state, name, errorLine(error) || firstChars(stringifyValue(payload), 200)]);
    if (rows.length > 0) {
      world.print(plan.json ? jobs.map((job) => stringifyValue(job)).join("\n") : table(rows));
    }
    left -= jobs.length;
    if (cursor === null) {
      if (left === limit) world.complain("no job contains this text");
      return EXIT.done;
    }
    query = { ...query, cursor };
  }
  world.complain(`stopped after ${limit} results: raise --limit to see more`);
  return EXIT.done;
};

const tenants: RunProgram = async (plan, world) => {
  const client = connect(plan, world);
  const limit = readCount("limit", plan.values.limit, { fallback: 20, max: 1_000_000 });
  const counts = await Promise.all(
    (["scheduled", "pending", "running", "retrying"] as const)
      .map((state) => client.matching({ ...filterOf(plan, world), state }).tenants()),
  );
  const all = merged(
    [],
    counts.flat(),
    ({ queue, concurrencyKey }) => `${queue} ${concurrencyKey}`,
  );
  const shown = all.slice(0, limit);
  const rows = shown.map((
    { count, concurrencyKey, queue },
  ) => [String(count), concurrencyKey, queue]);
  const text = table(rows, ["UNFINISHED", "TENANT", "QUEUE"]) || "no tenant has unfinished jobs";
  world.print(plan.json ? JSON.stringify({ tenants: shown }) : text);
  if (all.length > limit) world.complain(`${all.length - limit} more: raise --limit to see them`);
  return EXIT.done;
};

/** The commands by their names. */
export const FAILURE_COMMANDS: Commands = {
  "failures": {
    summary: "list failed and held jobs, or retrying ones, grouped by error",
    options: ["queue", "dismissed", "retrying", "limit"],
    meanings: { queue: FILTER_MEANINGS.queue },
    examples: ["failures --queue billing", "failures --retrying"],
    request: (_, { queue, dismissed, retrying, limit }) => ({
      path: `/failures${
        queryText({
          queue,
          limit,
          dismissed: dismissed?.toString(),
          retrying: retrying?.toString(),
        })
      }`,
      show: groupTable,
      ...(!dismissed && !retrying &&
        { next: () => ({ operands: [], run: mentionRetrying(queue) }) }),
    }),
  },
  "failure get": {
    takes: "GROUP",
    summary: "show a failure group and its latest stack trace",
    examples: [`failure get ${GROUP}`],
    request: ([id = ""]) => ({
      path: `/failures/${encodeURIComponent(id)}`,
      show: groupCard,
    }),
  },
  "failure retry": onGroup("retry", "retry all jobs in a failure group", GROUP),
  "failure cancel": onGroup(
    "cancel",
    "cancel a group of held jobs, which undoes their steps",
    `${GROUP}~held`,
  ),
  "failure dismiss": onGroup("dismiss", "dismiss a failure group from the inbox", GROUP),
  "failure restore": onGroup(
    "restore",
    "restore a dismissed failure group to the inbox",
    `${GROUP}~dismissed`,
  ),
  "failure silence": {
    takes: "GROUP",
    summary: "mute alerts for a failure group; --for 0s unmutes it",
    options: ["for", "note"],
    examples: [`failure silence ${GROUP} --for 2h`],
    request: ([id = ""], { for: span = "1h", note }) => ({
      method: "POST",
      path: `/failures/${encodeURIComponent(id)}/silence`,
      ...jsonBody({ for: span, note }),
      show: ({ silence }) =>
        silence === null ? "not silenced" : `silenced until ${(silence as Answer)["until"]}`,
    }),
  },
  "dismiss": {
    operands: [1, 500],
    takes: "ID…",
    summary: "dismiss failed jobs from the failure inbox",
    options: ["undo"],
    examples: ["dismiss order-7 order-8"],
    request: (ids, { undo }) =>
      bulkRequest({
        command: undo ? "restore" : "dismiss",
        body: { ids },
        yes: true,
        expectsAll: true,
      }),
  },
  "search": {
    takes: "TEXT",
    summary: "search job ids, payloads and errors; Ctrl-C stops the search",
    options: ["state", ...FILTER.filter((name) => name !== "search"), "limit"],
    meanings: FILTER_MEANINGS,
    examples: ["search c-17 --state failed"],
    run: search,
  },
  "matches": {
    summary: "count the jobs that match a filter",
    options: ["state", ...FILTER],
    meanings: FILTER_MEANINGS,
    examples: ["matches --state failed --search c-17"],
    run: async (plan, world) => {
      const total = await connect(plan, world).matching(filterOf(plan, world)).count();
      world.print(JSON.stringify(plan.json ? { total } : total));
      return EXIT.done;
    },
  },
  "tenants": {
    summary: "list the concurrency keys with the most unfinished jobs",
    options: ["queue", "name", "limit"],
    meanings: FILTER_MEANINGS,
    examples: ["tenants", "tenants --queue mail --limit 5"],
    run: tenants,
  },
  "waits": {
    summary: "count waiting jobs by the signal, child or sleep that they wait for",
    options: FILTER,
    meanings: FILTER_MEANINGS,
    examples: ["waits", "waits --name order"],
    run: async (plan, world) => {
      const waits = await connect(plan, world).matching(filterOf(plan, world)).waits();
      const rows = waits.map(({ waitingFor, count }) => [String(count), waitingFor]);
      const text = table(rows, ["JOBS", "WAITING FOR"]) || "no job waits";
      world.print(plan.json ? JSON.stringify({ waits }) : text);
      return EXIT.done;
    },
  },
};

function filterOf({ values, json }: ProgramPlan, world: World): Query {
  if (new Set(values.tag).size > 1) throw new Error("only one --tag can be given at a time");
  const { filter, notes } = jobFilter(values);
  for (const note of json ? [] : notes) world.complain(note);
  return given(filter) as Query;
}

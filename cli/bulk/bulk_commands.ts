/**
 * BulkCommands: the commands on all jobs of a filter, or of a failure group.
 * @module
 */
import { parseInstant } from "../../runtime/instant.ts";
import { RefusedError } from "../../sdk/typescript/client.ts";
import { NO_COUNTS } from "../../sdk/typescript/client/action_counts.ts";
import type { JobCommand } from "../../sdk/typescript/client/matching.ts";
import type { JobFilter } from "../../sdk/typescript/client/requests.ts";
import { FILTER, FILTER_MEANINGS, jobFilter } from "../arguments/job_filter.ts";
import {
  type Commands,
  EXIT,
  given,
  jsonBody,
  optionalNumber,
  type ProgramCommand,
  type Request,
  type RequestCommand,
  type Values,
} from "../command.ts";
import { connect } from "../connection.ts";
import type { OptionName } from "../options.ts";
import { actOnAll, type BulkAction } from "./act_on_all.ts";
import { countsLine } from "./report.ts";

/** The options of a rerun from a step. */
export const RERUN = [
  "from-step",
  "from-turn",
  "rerun-id",
  "only-items",
  "only-failed",
] as const;

export const BULK_COMMANDS: Commands = {
  "cancel-all": onMany("cancel", "cancel all jobs that match a filter"),
  "retry-all": onMany(
    "retry",
    "retry all failed, cancelled or held jobs of a filter, or rerun from a step",
  ),
  "run-all": onMany(
    "run",
    "start all jobs of a filter that wait for a retry, their own or a step's",
  ),
  "dismiss-all": onMany("dismiss", "dismiss all failed jobs that match a filter"),
  "purge-all": onMany("purge", "permanently delete all finished jobs that match a filter"),
};

function optionsOf(command: JobCommand): OptionName[] {
  return [
    ...["dry-run", "yes", "as-of"] as const,
    ...(command === "retry" || command === "run" ? ["spread"] as const : []),
    ...(command === "purge" ? ["descendants"] as const : []),
    ...(command === "retry"
      ? ["accept-change", "resume-flow", ...RERUN, "step-before", "step-after"] as const
      : []),
  ];
}

function termsOf(values: Values): JobFilter {
  const { "dry-run": dryRun, "as-of": asOf, spread, "accept-change": acceptChange } = values;
  // The API would take it for milliseconds.
  if (/^[\d.]+$/.test(spread ?? "")) throw new Error(`--spread needs a unit, as in ${spread}s`);
  return {
    ...given({ dryRun, asOf, spread, acceptChange, descendants: values.descendants }),
    ...rerunOf(values),
    ...given({
      resumeFlow: values["resume-flow"],
      stepBefore: fixedTime(values, "step-before"),
      stepAfter: fixedTime(values, "step-after"),
    }),
  };
}

function fixedTime(values: Values, name: "step-before" | "step-after"): string | undefined {
  const text = values[name];
  if (text === undefined || parseInstant(text) !== undefined) return text;
  throw new Error(
    `--${name} needs a fixed time with a zone, such as 2027-01-31T09:00:00Z, so that a repetition means the same jobs`,
  );
}

export function rerunOf(
  values: Values,
): Pick<
  JobFilter,
  "fromStep" | "fromTurn" | "rerunId" | "onlyItems" | "onlyFailed"
> {
  const { "from-step": fromStep, "from-turn": turn, "rerun-id": rerunId } = values;
  return given({
    fromStep,
    fromTurn: optionalNumber("from-turn", turn),
    rerunId,
    onlyItems: values["only-items"],
    onlyFailed: values["only-failed"],
  });
}

function onMany(own: JobCommand, summary: string): RequestCommand {
  return {
    options: [
      ...["state", ...FILTER, "ids", "all"] as const,
      ...optionsOf(own),
      ...(own === "dismiss" ? ["undo"] as const : []),
      ...(own === "retry" ? ["from-start"] as const : []),
      ...["limit", "cursor"] as const,
    ],
    meanings: {
      ...FILTER_MEANINGS,
      limit: "stop after one batch of up to N matching jobs, at most 500, and print a cursor",
      cursor: "handle only the batch that follows this cursor",
    },
    summary,
    examples: [
      `${own}-all --queue mail --tag batch-7`,
      `${own}-all --queue mail --where customer.id=17 --dry-run`,
      ...(own === "purge" ? ["purge-all --where customer.id=17 --descendants"] : []),
      ...(own === "retry"
        ? [
          "retry-all --name order --from-step tax --step-before 2027-01-11T09:00:00Z",
          "retry-all --all --from-step tax --step-after 2027-01-04T09:00:00Z --step-before 2027-01-11T09:00:00Z",
        ]
        : []),
    ],
    request: (_, values) => {
      const { all, "from-start": fromStart, cursor, state, tag, yes } = values;
      // Jobs of one tag may not have the others.
      if (new Set(tag).size > 1) throw new Error("only one --tag can be given at a time");
      const { filter, notes } = jobFilter(values);
      const [ids, limit] = [values.ids?.split(","), optionalNumber("limit", values.limit)];
      const body: JobFilter = given({
        ...filter,
        ...termsOf(values),
        ids,
        all,
        fromStart,
        cursor,
        limit,
      });
      const command = values.undo ? "restore" : own;
      // Without a state, jobs match that the command is not for.
      return { ...bulkRequest({ command, body, yes, expectsAll: state !== undefined }), notes };
    },
  };
}

/** The first request of an action, which goes on by itself. */
export function bulkRequest(action: BulkAction): Request {
  return {
    method: "POST",
    path: `/jobs/${action.command}`,
    ...jsonBody(action.body),
    show: () => "",
    send: (plan, world) => actOnAll(action, plan, world),
  };
}

/** `failure retry` and the like; `example` is the id of a group. */
export function onGroup(command: JobCommand, summary: string, example: string): ProgramCommand {
  return {
    takes: "GROUP",
    summary,
    options: optionsOf(command),
    examples: [`failure ${command} ${example}`],
    run: async (plan, world) => {
      const { id, count } = await connect(plan, world).failures.get(plan.operands[0] ?? "");
      const body = { failure: id, ...termsOf(plan.values) };
      try {
        return await actOnAll(
          { command, body, yes: plan.values.yes, expectsAll: true },
          plan,
          world,
        );
      } catch (error) {
        // A key that may only read still gets the number.
        if (!body.dryRun || !(error instanceof RefusedError) || error.status !== 403) throw error;
        const counts = { ...NO_COUNTS, matched: count };
        world.print(plan.json ? JSON.stringify(counts) : countsLine(counts));
        return EXIT.done;
      }
    },
  };
}

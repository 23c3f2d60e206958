/**
 * ScheduleFires: the routes of a schedule's fires: those that come, those that were, and those that
 * a user asks for.
 *
 * Intuition: "when does it run next?" and "why did it not run?" are the two questions that people
 * have about a schedule. The first is answered from its rule, the second from its ledger.
 * @module
 */
import { namedRun } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { ScheduleState } from "../../actors/schedule/state.ts";
import type { z } from "../../deps.ts";
import type { Clock } from "../../runtime/clock.ts";
import { noteForAudit } from "../audit/audit_notes.ts";
import { invalid, Problem } from "../http/problem.ts";
import { missing, unmetProblem } from "../http/refusals.ts";
import { Reply } from "../http/reply.ts";
import { type Route, route } from "../http/route.ts";
import { LIST_LIMIT_DEFAULT, NEXT_COUNT_DEFAULT, OCCURRENCES_MAX } from "../limits.ts";
import type { LedgerLine, ScheduleService } from "../../services/schedules/service.ts";
import {
  backfillResponseSchema,
  nextResponseSchema,
  occurrencesResponseSchema,
  previewResponseSchema,
  triggerResponseSchema,
} from "./schedule_responses.ts";
import { scheduleWarnings, senderOf } from "../schemas/request_warnings.ts";
import {
  backfillSchema,
  nextQuery,
  occurrencesQuery,
  schedulePreviewSchema,
  triggerQuery,
} from "./schedule_request.ts";
import type { ScheduleParser } from "./schedule_parser.ts";
import { askedText, entryView, occurrenceView, warningsOf } from "./schedule_view.ts";
import { iso, isoOrNull } from "../schemas/moment.ts";
import { scheduleParams } from "./schedule_routes.ts";

const READ = { scope: "read", over: "queues" } as const;
const WRITE = { scope: "write", over: "queues" } as const;

/** `GET /schedule/{id}/next|occurrences`, `POST /schedule/{id}/trigger|backfill`, `POST /schedule/preview`. */
export function scheduleFiresRoutes(reader: ScheduleParser, clock: Clock): Route[] {
  return [
    nextRoute(clock),
    previewRoute(reader, clock),
    occurrencesRoute(),
    triggerRoute(),
    backfillRoute(),
  ];
}

const NEXT_DESCRIPTION =
  "Skipped times are listed too, with the reason. Each job is due at its scheduled time plus " +
  "any jitter.";

function nextRoute(clock: Clock): Route {
  return route({
    method: "GET",
    path: "/schedule/{id}/next",
    access: READ,
    id: "getScheduleNext",
    tag: "schedules",
    summary: "List a schedule's next run times",
    description: NEXT_DESCRIPTION,
    params: scheduleParams,
    query: nextQuery,
    responses: { 200: { description: "The times, soonest first", schema: nextResponseSchema } },
    handle: async ({ params: { id }, query }, { schedules }) => {
      const next = await schedules.next(id, nextOptions(query, clock.wallMs()));
      if (next === undefined) return missing("schedule", id);
      return next.kind === "occurrences"
        ? { next: next.occurrences.map(occurrenceView) }
        : new Problem("conflict", `${next.path}: ${next.message}`);
    },
  });
}

function previewRoute(reader: ScheduleParser, clock: Clock): Route {
  return route({
    method: "POST",
    path: "/schedule/preview",
    access: READ,
    id: "previewSchedule",
    tag: "schedules",
    summary: "Preview a schedule's run times",
    description:
      "Nothing is stored. With the `id` of an existing schedule, returns the times that it " +
      "would have after a PUT. If the job is given too, `change` says what the PUT would do. " +
      `${NEXT_DESCRIPTION}`,
    query: nextQuery,
    body: { schema: schedulePreviewSchema },
    responses: {
      200: { description: "The times, soonest first", schema: previewResponseSchema },
    },
    handle: async ({ query, body, sent, raw }, caller) => {
      const { schedules, principal } = caller;
      const asked = reader.parsePreview(body, principal);
      if (asked instanceof Problem) return asked;
      const { id, timing, spec } = asked;
      const known = id === null ? undefined : (await schedules.get(id))?.schedule;
      const options = nextOptions(query, clock.wallMs());
      const preview = schedules.preview(timing, {
        ...options,
        ...(known && { known }),
        ...(id !== null && { id }),
      });
      if (preview.kind !== "occurrences") {
        return invalid([{ path: preview.path, message: preview.message }]);
      }
      const warnings = [
        ...warningsOf(timing),
        ...preview.warnings ?? [],
        ...scheduleWarnings(sent, senderOf(raw)),
      ];
      return {
        next: preview.occurrences.map(occurrenceView),
        ...(id !== null && spec !== null && { change: changeBy(spec, known) }),
        ...(warnings.length > 0 && { warnings }),
      };
    },
  });
}

function nextOptions(
  { count = NEXT_COUNT_DEFAULT, after }: z.output<typeof nextQuery>,
  nowMs: number,
) {
  return { afterMs: after ?? nowMs, limit: count };
}

/** What a PUT of `spec` would do. */
function changeBy(
  spec: ScheduleSpec,
  known: ScheduleState | undefined,
): "created" | "changed" | "unchanged" {
  if (known === undefined) return "created";
  return askedText(spec) === askedText(known.spec) ? "unchanged" : "changed";
}

function occurrencesRoute(): Route {
  return route({
    method: "GET",
    path: "/schedule/{id}/occurrences",
    access: READ,
    id: "getScheduleOccurrences",
    tag: "schedules",
    summary: "List a schedule's past run times and the outcome of each",
    description: `The latest ${OCCURRENCES_MAX} entries are kept.`,
    params: scheduleParams,
    query: occurrencesQuery,
    responses: { 200: { description: "A page", schema: occurrencesResponseSchema } },
    handle: async ({ params: { id }, query }, { schedules }) => {
      const { after, limit = LIST_LIMIT_DEFAULT, order = "newest" } = query;
      const lines = order === "oldest"
        ? await schedules.occurrences(id, { after: after ?? 0, limit })
        : await newestFirst(schedules, { id, before: after ?? Infinity, limit });
      if (lines === undefined) return missing("schedule", id);
      const last = lines.length < limit ? undefined : lines.at(-1);
      const cursor = last === undefined ? null : String(last.n);
      return { occurrences: lines.map(entryView), cursor };
    },
  });
}

/** A ledger is read from its oldest line on, and is short: some hundred kilobytes. */
async function newestFirst(
  schedules: ScheduleService,
  { id, before, limit }: { readonly id: string; readonly before: number; readonly limit: number },
): Promise<readonly LedgerLine[] | undefined> {
  const all = await schedules.occurrences(id, { after: 0, limit: OCCURRENCES_MAX });
  return all?.filter(({ n }) => n < before).slice(-limit).reverse();
}

function triggerRoute(): Route {
  return route({
    method: "POST",
    path: "/schedule/{id}/trigger",
    access: WRITE,
    id: "triggerSchedule",
    tag: "schedules",
    summary: "Run a schedule now",
    description:
      "Ignores the rule, and works while the schedule is paused. It does not count toward the " +
      "schedule's runs.",
    params: scheduleParams,
    query: triggerQuery,
    responses: {
      202: { description: "The job is durable", schema: triggerResponseSchema },
      409: {
        description:
          "An earlier run is unfinished and `overlap` allows no second one, or it has had a run since `unlessRunSince`",
      },
    },
    repetition: "first-answer",
    handle: async ({ params: { id }, query }, { schedules }) => {
      const outcome = await schedules.trigger(id, query.unlessRunSince);
      if (outcome.kind !== "fired") return unmetProblem(outcome, "schedule", id);
      const made = namedRun(outcome.jobIds[0] ?? "");
      const location = made.flowId === undefined
        ? `/job/${encodeURIComponent(made.jobId ?? "")}`
        : `/flow/${encodeURIComponent(made.flowId)}`;
      return new Reply(202, made, { location });
    },
  });
}

function backfillRoute(): Route {
  return route({
    method: "POST",
    path: "/schedule/{id}/backfill",
    access: WRITE,
    id: "backfillSchedule",
    tag: "schedules",
    summary: "Create jobs for past run times that have none",
    description: "Covers the scheduled times from `from` to `to` that the schedule has already " +
      "processed. Times that have a job, or had one according to the schedule's ledger, are " +
      "skipped, so the call is safe to retry.",
    params: scheduleParams,
    body: { schema: backfillSchema },
    responses: {
      202: {
        description: "The jobs are durable, unless it is a dry run",
        schema: backfillResponseSchema,
      },
    },
    handle: async ({ params: { id }, body: { from, to, dryRun = false }, raw }, { schedules }) => {
      noteForAudit(raw, { filter: { from: iso(from), to: iso(to) }, ...(dryRun && { dryRun }) });
      const outcome = await schedules.backfill(id, { fromMs: from, toMs: to, dryRun });
      if (outcome.kind !== "fired") return unmetProblem(outcome, "schedule", id);
      const jobIds = outcome.jobIds.map((made) => namedRun(made).flowId ?? made);
      if (!dryRun) noteForAudit(raw, { done: jobIds.length, ids: jobIds });
      return new Reply(202, { jobIds, next: isoOrNull(outcome.nextMs) });
    },
  });
}

/**
 * DeclaredSchedules: the schedule service, with what handlers declare.
 *
 * A schedule that a handler declares can be paused, resumed and triggered, but only changed or deleted in the code.
 * Once nobody declares it, it is like any other, and replacing it makes it the API's.
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import type { CurrentJobOf } from "../../actors/schedule/handler_options.ts";
import { undeclaredOf } from "../../actors/schedule/problems.ts";
import { withEachJob } from "../../actors/schedule/run/run.ts";
import { delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import { decorate } from "../decorate.ts";
import type { ScheduleOutcome, ScheduleRecord, ScheduleService } from "../schedules/service.ts";
import type { Declarations } from "./declarations.ts";
import type { DeclarationWriter } from "./declaration_writer.ts";

/** The pauses of a request for a schedule that is declared but not stored yet, ms: five seconds in all. */
const PAUSES_MS = [5, 15, 30, 50, 150, ...new Array<number>(19).fill(250)];

export interface DeclaredScheduleDeps {
  readonly clock: Pick<Clock, "after">;
  readonly declarations: Declarations;
  readonly writer: Pick<DeclarationWriter, "isBusy" | "hasProblem" | "scheduleDeleted">;
  readonly currentJobOf: CurrentJobOf;
}

export function withDeclarations(
  schedules: ScheduleService,
  deps: DeclaredScheduleDeps,
): ScheduleService {
  const { clock, declarations, writer } = deps;
  const isComing = (id: string) =>
    declarations.declarersOf(id).some((owner) => writer.isBusy || !writer.hasProblem(owner));
  /** A worker's start returns before its schedules are stored. */
  async function onceStored<Answer>(id: string, ask: () => Promise<Answer>): Promise<Answer> {
    for (const pauseMs of PAUSES_MS) {
      const wasComing = isComing(id);
      const answer = await ask();
      const isMissing = answer === undefined || (answer as { kind?: unknown }).kind === "missing";
      if (!isMissing || !(wasComing || isComing(id))) return answer;
      await delay(pauseMs, { clock });
    }
    return await ask();
  }
  const show = (record: ScheduleRecord) => {
    const spec = withEachJob(record.schedule.spec, deps.currentJobOf);
    return withStatus({ ...record, schedule: { ...record.schedule, spec } }, deps);
  };
  const shown = <Outcome extends object>(outcome: Outcome): Outcome =>
    "record" in outcome ? { ...outcome, record: show(outcome.record as ScheduleRecord) } : outcome;
  const refusal = async (id: string): Promise<ScheduleOutcome | undefined> => {
    if (declarations.declarersOf(id).length === 0) return undefined;
    const spec = (await schedules.get(id))?.schedule.spec;
    if (spec === undefined || !declarations.isDeclared(id, spec)) return undefined;
    const why = `the handler ${spec.job.name} declares this schedule: change or remove it in ` +
      "the handler's code, or pause it";
    return { kind: "refused", why };
  };
  return decorate(schedules, {
    get: async (id) => {
      const record = await onceStored(id, () => schedules.get(id));
      return record && show(record);
    },
    list: async (query) => {
      const page = await schedules.list(query);
      return { ...page, records: page.records.map(show) };
    },
    pause: async (id, note) => shown(await onceStored(id, () => schedules.pause(id, note))),
    resume: async (id) => shown(await onceStored(id, () => schedules.resume(id))),
    trigger: (id, sinceMs) => onceStored(id, () => schedules.trigger(id, sinceMs)),
    backfill: (id, range) => onceStored(id, () => schedules.backfill(id, range)),
    next: (id, options) => onceStored(id, () => schedules.next(id, options)),
    occurrences: (id, query) => onceStored(id, () => schedules.occurrences(id, query)),
    create: async (spec, id) => shown(await schedules.create(spec, id)),
    replace: async (id, spec) => await refusal(id) ?? shown(await schedules.replace(id, spec)),
    remove: async (id) => {
      const outcome = await refusal(id) ?? shown(await schedules.remove(id));
      // A handler may be waiting for its id.
      if (outcome.kind === "done" && declarations.declarersOf(id).length > 0) {
        writer.scheduleDeleted();
      }
      return outcome;
    },
    preview: "passes",
  });
}

function withStatus(record: ScheduleRecord, deps: DeclaredScheduleDeps): ScheduleRecord {
  const { declarations } = deps;
  const { id, schedule: { spec, state } } = record;
  const isDeclared = declarations.isDeclared(id, spec);
  const orphaned = spec.declared !== undefined && !isDeclared;
  if (state === "deleted") return { ...record, orphaned };
  const warnings = [...record.warnings ?? []];
  // Once it is one of the schedule's problems, that says more.
  if (orphaned && undeclaredOf(record.schedule) === null) {
    warnings.push(
      `no node or connected worker declares this schedule any more: delete it, unless the ` +
        `handler ${spec.job.name} is only restarting`,
    );
  }
  for (const { handler, namespaces } of declarations.declarersOf(id)) {
    if (handler === spec.declared?.handler || !covers(namespaces, spec.job.queue)) continue;
    const advice = isDeclared ? "give one of them another id" : "delete this one to use that one";
    warnings.push(
      `the handler ${handler} declares a schedule with this id, which is not applied: ${advice}`,
    );
  }
  return { ...record, orphaned, ...(warnings.length > 0 && { warnings }) };
}

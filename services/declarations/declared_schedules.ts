/**
 * DeclaredSchedules: the schedule service, with what handlers declare.
 *
 * A schedule that a handler declares can be paused, resumed and triggered, but only changed or deleted in the code.
 * Once nobody declares it, it is like any other, and replacing it makes it the API's.
 * @module
 */
import { covers } from "../../actors/queue/namespaces.ts";
import { undeclaredOf } from "../../actors/schedule/problems.ts";
import { decorate } from "../decorate.ts";
import type { ScheduleOutcome, ScheduleRecord, ScheduleService } from "../schedules/service.ts";
import type { Declarations } from "./declarations.ts";

/** `deleted` is called after a schedule was deleted, whose id a handler may be waiting for. */
export function withDeclarations(
  schedules: ScheduleService,
  { declarations, deleted }: { readonly declarations: Declarations; readonly deleted: () => void },
): ScheduleService {
  const show = (record: ScheduleRecord) => withStatus(record, declarations);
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
      const record = await schedules.get(id);
      return record && show(record);
    },
    list: async (query) => {
      const page = await schedules.list(query);
      return { ...page, records: page.records.map(show) };
    },
    pause: async (id, note) => shown(await schedules.pause(id, note)),
    resume: async (id) => shown(await schedules.resume(id)),
    create: async (spec, id) => shown(await schedules.create(spec, id)),
    replace: async (id, spec) => await refusal(id) ?? shown(await schedules.replace(id, spec)),
    remove: async (id) => {
      const outcome = await refusal(id) ?? shown(await schedules.remove(id));
      if (outcome.kind === "done" && declarations.declarersOf(id).length > 0) deleted();
      return outcome;
    },
  });
}

function withStatus(record: ScheduleRecord, declarations: Declarations): ScheduleRecord {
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

/**
 * ScheduleParser: from a validated request to a schedule that may be stored, or why it may not.
 *
 * Intuition: a schedule that never fires is a mistake, and so is one that nobody can read; both are told
 * now, to whoever made it, and not by silence later. So its first occurrences are looked at here.
 *
 * Not here: reading bodies and writing answers (routes/), the durable part (service.ts).
 * @module
 */
import { FLOW_SCHEDULE_ID_CHARS_MAX } from "../../actors/schedule/run/run.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { Clock } from "../../runtime/clock.ts";
import { invariant } from "../../runtime/fault.ts";
import { FlowParser } from "../flows/flow_parser.ts";
import { ownOptionsView, withOwnOptions } from "./own_options.ts";
import { invalid, Problem } from "../http/problem.ts";
import { FIRES_CHECKED_MAX } from "../../services/limits.ts";
import type { z } from "../../deps.ts";
import {
  type JobDefaults,
  type JobRequest,
  type JobTemplateRequest,
  type Submitter,
  templateProblem,
} from "../jobs/job_request.ts";
import {
  scheduleId,
  type schedulePreviewSchema,
  type scheduleRequestSchema,
  scheduleSpec,
} from "./schedule_request.ts";
import { type ScheduleTiming, scheduleTiming, type TimingRequest } from "./schedule_timing.ts";
import { askedText } from "./schedule_view.ts";
import { check, type FieldError } from "../schemas/validate.ts";
import type { ScheduleService } from "../../services/schedules/service.ts";

/** A schedule that may be stored; `id` null: under a new id. */
export interface ScheduleSubmission {
  readonly id: string | null;
  readonly spec: ScheduleSpec;
}

/** A schedule that may only be looked at: `timing` is all of it but its job. */
export interface SchedulePreview {
  readonly id: string | null;
  readonly timing: ScheduleTiming;
  readonly spec: ScheduleSpec | null;
}

const LONG_ID: FieldError = {
  path: "id",
  message:
    `must be at most ${FLOW_SCHEDULE_ID_CHARS_MAX} characters for a schedule that starts a flow`,
};

/** What a request says, and where it says it: the paths before its fields. */
interface Parts {
  readonly id: string | undefined;
  readonly timing: TimingRequest;
  readonly job: JobTemplateRequest;
  readonly at: { readonly timing: string; readonly job: string };
  readonly caller: Submitter | undefined;
}

type ScheduleRequest = z.output<typeof scheduleRequestSchema>;

/** Turns validated requests into schedules. */
export class ScheduleParser {
  constructor(
    private readonly schedules: Pick<ScheduleService, "preview">,
    private readonly options: { readonly clock: Clock; readonly defaults: JobDefaults },
  ) {}

  /** The body of `POST /schedule`. */
  parse(request: ScheduleRequest, caller?: Submitter): ScheduleSubmission | Problem {
    const { id, job, flow, ...timing } = request;
    if (job !== undefined) {
      return this.#submission({ id, timing, job, at: { timing: "", job: "job." }, caller });
    }
    const spec = this.#ofFlow({ id, timing, flow, caller });
    return spec instanceof Problem ? spec : this.#checked({ id, spec, at: "" });
  }

  /** The body of `PUT /schedule/{id}`. */
  parseReplacement(
    id: string,
    request: ScheduleRequest,
    caller?: Submitter,
  ): ScheduleSubmission | Problem {
    const read = this.parse(request, caller);
    if (read instanceof Problem) return read;
    if (read.spec.flow !== undefined && id.length > FLOW_SCHEDULE_ID_CHARS_MAX) {
      return invalid([LONG_ID]);
    }
    if (read.id === null || read.id === id) return read;
    return invalid([{ path: "id", message: "must match the id in the path, or be omitted" }]);
  }

  /** The body of a `POST /job` that has a `schedule`: the rest of it is the job, its id the schedule's. */
  parseFromJob(
    { id: given, schedule: timing, ...job }: JobRequest,
    caller?: Submitter,
  ): ScheduleSubmission | Problem {
    invariant(timing !== undefined, "only jobs that ask for a schedule come here");
    const id = check(scheduleId.optional(), given);
    if (!id.ok) return invalid(id.errors.map((error) => ({ ...error, path: "id" })));
    return this.#submission({
      id: id.value,
      timing,
      job,
      at: { timing: "schedule.", job: "" },
      caller,
    });
  }

  /** The body of a preview; its `spec` null: it has no job. */
  parsePreview(
    { id: given, job, flow, ...timing }: z.output<typeof schedulePreviewSchema>,
    caller?: Submitter,
  ): SchedulePreview | Problem {
    const id = given ?? null;
    if (flow !== undefined) {
      const spec = this.#ofFlow({ id: given, timing, flow, caller });
      return spec instanceof Problem ? spec : { id, timing: spec, spec };
    }
    if (job === undefined) return { id, timing: scheduleTiming(timing), spec: null };
    const made = scheduleSpec({ timing, job }, { ...this.options.defaults, caller });
    if (!made.ok) return templateProblem(under("job.", made.errors));
    return { id, timing: made.spec, spec: made.spec };
  }

  /** The other way round: the JSON text of a request that makes `spec`, and leaves to its handlers what `spec` does. */
  requestText(spec: ScheduleSpec, caller?: Submitter): string {
    return askedText(spec, (job) => ownOptionsView(job, { ...this.options.defaults, caller }));
  }

  #submission({ id, timing, job, at, caller }: Parts): ScheduleSubmission | Problem {
    const defaults = { ...this.options.defaults, caller };
    const made = scheduleSpec({ timing, job }, defaults);
    if (!made.ok) return templateProblem(under(at.job, made.errors));
    const spec = { ...made.spec, job: withOwnOptions(made.spec.job, job, { defaults }) };
    return this.#checked({ id, spec, at: at.timing });
  }

  #checked(
    { id, spec, at }: {
      readonly id: string | undefined;
      readonly spec: ScheduleSpec;
      readonly at: string;
    },
  ): ScheduleSubmission | Problem {
    const problem = this.#neverFires(spec);
    return problem === null ? { id: id ?? null, spec } : invalid(under(at, [problem]));
  }

  /** The spec of a schedule whose fires make flows. */
  #ofFlow(
    { id, timing, flow, caller }: Pick<Parts, "id" | "timing" | "caller"> & {
      readonly flow: unknown;
    },
  ): ScheduleSpec | Problem {
    if ((id?.length ?? 0) > FLOW_SCHEDULE_ID_CHARS_MAX) return invalid([LONG_ID]);
    const read = new FlowParser(this.options.defaults).parse(flow, {
      idempotencyKey: null,
      traceId: null,
      caller,
    });
    if (read instanceof Problem) {
      const { errors } = read.more;
      return errors === undefined ? read : invalid(under("flow.", errors), read.kind);
    }
    const { plan, naming } = read;
    if (naming.kind === "own") {
      return invalid([{
        path: "flow.id",
        message: "can't be set: it is generated from the schedule's id and the run time",
      }]);
    }
    if (plan.jobIds !== undefined) {
      return invalid([{
        path: "flow.upfront",
        message: "can't be used in a schedule: every run would have the same job ids",
      }]);
    }
    const [first] = plan.nodes;
    invariant(first !== undefined, "a flow has a job");
    return { ...scheduleTiming(timing), job: { ...first.job, payload: "null" }, flow: plan };
  }

  /** Why `spec` would never fire; null when it does. */
  #neverFires(spec: ScheduleSpec): FieldError | null {
    const nowMs = this.options.clock.wallMs();
    if (spec.endAtMs !== null && spec.endAtMs <= nowMs) {
      return { path: "endAt", message: "is in the past, so the schedule would never fire" };
    }
    // Usually the first one fires. All of a yearly rule's would take a century of its time zone.
    const first = this.schedules.preview(spec, { afterMs: nowMs, limit: 1 });
    if (first.kind !== "unreadable" && first.occurrences[0]?.fires) return null;
    const preview = this.schedules.preview(spec, { afterMs: nowMs, limit: FIRES_CHECKED_MAX });
    if (preview.kind === "unreadable") return preview;
    const { occurrences } = preview;
    if (occurrences.some(({ fires }) => fires)) return null;
    if (occurrences.length === FIRES_CHECKED_MAX) return null;
    const path = spec.rule.kind;
    return occurrences.length === 0
      ? { path, message: "would never fire: no time between now and its end matches the rule" }
      : {
        path,
        message: "would never fire: all of its times are excluded or skipped by daylight saving",
      };
  }
}

function under(prefix: string, errors: readonly FieldError[]): readonly FieldError[] {
  return errors.map((error) => ({ ...error, path: `${prefix}${error.path}` }));
}

/**
 * FlowParser: from one parsed JSON value to a flow that may be stored, or why it may not.
 *
 * Intuition: the form of a request is its schema's affair (400). What only shows when all of it is seen, an
 * unknown key, a double, a ring, is told here (422), as many problems at once as an answer holds.
 *
 * Not here: reading bodies and writing answers (flow_routes.ts), the durable part (flow_service.ts).
 * @module
 */
import { cycleOf } from "../../actors/flow/graph.ts";
import {
  type EdgePolicy,
  FLOW_EDGES_MAX,
  FLOW_JOB_KEPT_MIN_MS,
  FLOW_NODES_MAX,
  type FlowEdge,
  type FlowJobPlan,
  type FlowPlan,
  keptForFlow,
  UPFRONT_KEPT_MS,
} from "../../actors/flow/spec.ts";
import { actorId } from "../../runtime/ids.ts";
import type { Naming } from "../../services/jobs/service.ts";
import { fingerprintsOf, namingOf } from "../../services/jobs/submit/fingerprint.ts";
import { invalid, Problem } from "../http/problem.ts";
import { FIELD_ERRORS_MAX } from "../limits.ts";
import { withPassedPriorities } from "./flow_priorities.ts";
import { type FlowJobRequest, type FlowRequest, flowRequestSchema } from "./flow_request.ts";
import {
  comparedPart,
  type JobDefaults,
  jobTemplate,
  type Submitter,
  templateProblem,
} from "../jobs/job_request.ts";
import { mayBeDeleted } from "../http/retry_age.ts";
import { withOwnOptions } from "../schedules/own_options.ts";
import { check, type FieldError } from "../schemas/validate.ts";
import { upfrontErrorsOf } from "./upfront_rules.ts";

/** A flow that may be stored. */
export interface FlowSubmission {
  readonly plan: FlowPlan;
  readonly naming: Naming;
}

/** Keys of a ring that an error names. */
const CYCLE_KEYS_SHOWN_MAX = 10;

/** Turns parsed requests into flows. */
export class FlowParser {
  constructor(private readonly defaults: JobDefaults) {}

  /** The body of `POST /flow`: parsed JSON of bounded depth. */
  parse(
    value: unknown,
    { idempotencyKey, traceId, caller, ageS }: {
      readonly idempotencyKey: string | null;
      readonly traceId: string | null;
      readonly caller?: Submitter | undefined;
      /** Its `Retry-Age`. */
      readonly ageS?: number;
    },
  ): FlowSubmission | Problem {
    const crowded = flowSizeProblem(value);
    if (crowded !== null) return crowded;
    const checked = check(flowRequestSchema, value);
    if (!checked.ok) return invalid(checked.errors);
    const { id, jobs, onFailure = "fail", callback, upfront } = checked.value;
    if (id !== undefined && idempotencyKey !== null) {
      const message = "a custom id and an Idempotency-Key can't be used together";
      return invalid([{ path: "id", message }]);
    }
    const broken = upfrontErrorsOf(checked.value);
    if (broken.length > 0) return invalid(broken.slice(0, FIELD_ERRORS_MAX));
    const shape = shapeOf(jobs, onFailure);
    if (shape instanceof Problem) return shape;
    const made = this.#jobs(checked.value, { ...this.defaults, caller });
    if (made instanceof Problem) return made;
    const prints = idempotencyKey === null ? undefined : fingerprintsOf(comparedFlow(value));
    const asked: FlowPlan = {
      nodes: shape.map((node, at) => ({
        ...node,
        ...made.jobs[at]!,
        ...(jobs[at]!.existing && { isExisting: true }),
      })),
      onFailure,
      callback: callback === undefined ? null : made.callback,
      retention: this.defaults.retention,
      traceId,
      fingerprint: prints?.exact ?? null,
      ...(upfront && {
        jobIds: jobs.map(({ jobId }) => actorId(jobId!)),
        retention: { completedMs: UPFRONT_KEPT_MS, failedMs: UPFRONT_KEPT_MS },
      }),
    };
    const plan = withPassedPriorities(asked, checked.value, this.defaults);
    const naming = namingOf(id, idempotencyKey, prints);
    return mayBeDeleted(plan.retention, { ageS })
      ? { plan, naming: { ...naming, mayBeDeleted: true } }
      : { plan, naming };
  }

  /** Every job with its defaults; the callback's payload must have room for a member. */
  #jobs({ jobs, callback, upfront = false }: FlowRequest, defaults: JobDefaults): {
    readonly jobs: readonly FlowJobPlan[];
    readonly callback: FlowJobPlan | null;
  } | Problem {
    const errors: FieldError[] = [];
    const made = jobs.map(({ job }, at) =>
      jobOf(job, { defaults, upfront, path: `jobs[${at}].job.`, errors })
    );
    const told = callback && jobOf(callback, { defaults, upfront, path: "callback.", errors });
    if (errors.length > 0) return templateProblem(errors.slice(0, FIELD_ERRORS_MAX));
    const payload = told?.job.payload ?? "null";
    if (payload !== "null" && !payload.startsWith("{")) {
      return invalid([{ path: "callback.payload", message: "must be an object, or omitted" }]);
    }
    return { jobs: made as FlowJobPlan[], callback: told ?? null };
  }
}

function jobOf(
  request: FlowJobRequest,
  { defaults, upfront, path, errors }: {
    readonly defaults: JobDefaults;
    readonly upfront: boolean;
    readonly path: string;
    readonly errors: FieldError[];
  },
): FlowJobPlan | null {
  const made = jobTemplate(request, defaults);
  const broken = !made.ok ? made.errors : upfront ? [] : retentionErrorsOf(request, defaults);
  if (made.ok && broken.length === 0) {
    return {
      job: defaults.mayBeShown
        ? withOwnOptions(made.template, request, { defaults, asShown: keptForFlow })
        : made.template,
      runAtMs: request.runAt ?? null,
      delayMs: request.delay ?? 0,
    };
  }
  errors.push(...broken.map((error) => ({ ...error, path: `${path}${error.path}` })));
  return null;
}

const RETENTION_RULE = "must be at least three days in an ordinary flow, whose later jobs and " +
  "retries read this job: remove it and purge the jobs when the flow has ended, or use an upfront flow";

/** For an ordinary flow. What the job would have without asking is no request: libraries send their handlers' defaults. */
function retentionErrorsOf(
  { retention, ...others }: FlowJobRequest,
  defaults: JobDefaults,
): FieldError[] {
  return (["completed", "failed"] as const).flatMap((end) => {
    const askedMs = retention?.[end] ?? Infinity;
    if (askedMs >= FLOW_JOB_KEPT_MIN_MS) return [];
    const plain = jobTemplate(others, defaults);
    const isDefault = plain.ok && plain.template.retention[`${end}Ms`] === askedMs;
    return isDefault ? [] : { path: `retention.${end}`, message: RETENTION_RULE, code: "invalid" };
  });
}

/** The refusal of a flow that is too large to be looked at further; null when it is not. */
function flowSizeProblem(value: unknown): Problem | null {
  const jobs = (value as { jobs?: unknown } | null)?.jobs;
  if (!Array.isArray(jobs)) return null;
  if (jobs.length > FLOW_NODES_MAX) {
    const message = `must be at most ${FLOW_NODES_MAX} jobs; there are ${jobs.length}`;
    return flowProblem([{ path: "jobs", message }]);
  }
  const count = jobs.map((node) => node?.dependsOn).filter(Array.isArray)
    .reduce((sum, parents) => sum + parents.length, 0);
  if (count <= FLOW_EDGES_MAX) return null;
  const message = `must have at most ${FLOW_EDGES_MAX} dependencies in all; there are ${count}`;
  return flowProblem([{ path: "jobs", message }]);
}

/** Keys and edges, or what is wrong with them. */
function shapeOf(
  jobs: FlowRequest["jobs"],
  onFailure: EdgePolicy,
): readonly { readonly key: string; readonly edges: readonly FlowEdge[] }[] | Problem {
  const errors: FieldError[] = [];
  const places = new Map<string, number>();
  jobs.forEach(({ key, job }, at) => {
    const name = key ?? job.name;
    const first = places.get(name);
    if (first === undefined) return void places.set(name, at);
    const hint = key === undefined ? "; give it a unique key" : "";
    errors.push({
      path: `jobs[${at}].key`,
      message: `${name} is the key of jobs[${first}]${hint}`,
    });
  });
  const nodes = jobs.map(({ key, job, dependsOn = [] }, at) => ({
    key: key ?? job.name,
    edges: edgesOf(dependsOn, { path: `jobs[${at}].dependsOn`, places, onFailure, errors }),
  }));
  if (errors.length > 0) return flowProblem(errors);
  const ring = cycleOf(nodes);
  return ring === null ? nodes : flowProblem([{ path: "jobs", message: cycleText(ring) }]);
}

function edgesOf(
  parents: NonNullable<FlowRequest["jobs"][number]["dependsOn"]>,
  { path, places, onFailure, errors }: {
    readonly path: string;
    readonly places: ReadonlyMap<string, number>;
    readonly onFailure: EdgePolicy;
    readonly errors: FieldError[];
  },
): readonly FlowEdge[] {
  const seen = new Set<string>();
  return parents.flatMap((given, at) => {
    const { key, onFailure: own, early } = typeof given === "string" ? { key: given } : given;
    const parent = places.get(key);
    if (parent === undefined) {
      errors.push({ path: `${path}[${at}]`, message: `there is no job with the key ${key}` });
      return [];
    }
    if (seen.has(key)) errors.push({ path: `${path}[${at}]`, message: `${key} is listed twice` });
    seen.add(key);
    return [{ parent, policy: own ?? onFailure, ...(early && { isEarly: true as const }) }];
  });
}

function cycleText(ring: readonly string[]): string {
  const told = ring.slice(0, CYCLE_KEYS_SHOWN_MAX).join(" → ");
  const more = ring.length > CYCLE_KEYS_SHOWN_MAX ? " → …" : "";
  return `have a dependency cycle, so none of them would ever run: ${told}${more}`;
}

function flowProblem(errors: readonly FieldError[]): Problem {
  return invalid(errors.slice(0, FIELD_ERRORS_MAX), "unsound-flow");
}

function comparedFlow(sent: unknown): object {
  const flow = sent as FlowRequest;
  return {
    ...flow,
    jobs: flow.jobs.map((node) => ({ ...node, job: comparedPart(node.job) })),
    ...(flow.callback && { callback: comparedPart(flow.callback) }),
  };
}

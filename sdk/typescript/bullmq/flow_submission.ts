/**
 * FlowSubmission: adds trees of jobs as upfront flows. BullMQ's children are what Orrery calls a job's parents.
 *
 * Intuition: a tree is never split, so it is added as a whole or not at all. Children for a job that exists become a
 * further flow, which that job joins.
 * @module
 */
import { randomUUID } from "node:crypto";
import { RefusedError } from "../client.ts";
import { KEY, keyOf, linkOf, settled } from "./children.ts";
import { missingParentError } from "./coded_errors.ts";
import { NotSupportedError, warnOnce } from "./differences.ts";
import { FOR_EVER_MS, keepOf, type Origin } from "./job_fields.ts";
import { isUnanswered, type Link } from "./link.ts";
import { storedIdOf } from "./names.ts";
import type { ParentKeys, ParentOptions } from "./options.ts";
import type { QueueBase } from "./queue_base.ts";
import { openRuns } from "./run.ts";
import { requestOf } from "./submission.ts";
import { unless } from "./unless.ts";

const TREE_JOBS_MAX = 2_000;
/** Small trees of one call share a flow, up to these sizes. */
const SHARED = { jobs: 200, chars: 1024 * 1024 };

interface Tree {
  readonly job: Origin & {
    id?: string;
    data: unknown;
    queue: QueueBase;
    parent?: ParentKeys;
    parentKey?: string;
  };
  readonly children?: readonly Tree[];
}

type Request = Parameters<Link["client"]["flows"]["submit"]>[0]["jobs"][number];

/** A job of a tree, with the stored id of the job that waits for it. */
interface Planned {
  /** Absent for a job that exists. */
  readonly link?: Link;
  readonly request: Pick<Request, "job" | "existing"> & { readonly jobId: string };
  readonly edge?: {
    readonly to: string;
    readonly onFailure: "fail" | "ignore";
    readonly early: boolean;
  };
}

export function newId({ jobId }: { readonly jobId?: string | undefined } = {}): string {
  return jobId || randomUUID();
}

/** Every job has its id. Resolves when all can be read. */
export async function submitTrees(trees: readonly Tree[]): Promise<void> {
  const parents = new Map<string, Planned>();
  const plans: Planned[][] = [];
  const unheld = new Set<string>();
  // Before anything is awaited, because callers may change their data afterwards.
  const own = trees.map((tree) => planOf(tree));
  for (const [link, planned] of Map.groupBy(own.flat(), ({ link }) => link!)) {
    await link.prepare(planned.map(({ request }) => request.job));
  }
  for (const [at, tree] of trees.entries()) {
    const { opts: { parent }, parentKey = "", queue: { link } } = tree.job;
    const [root, ...rest] = own[at]!;
    if (own[at]!.length + Number(!!parent) > TREE_JOBS_MAX) {
      throw new NotSupportedError("flows", `a flow of ${own[at]!.length} jobs`);
    }
    if (parent) {
      const above = parents.get(parentKey) ?? await existing(link, parent);
      parents.set(parentKey, above);
      plans.push([above, { ...root!, ...edgeOf(tree.job, above.request.jobId) }, ...rest]);
    } else if (!await isRepeated(tree, unheld)) plans.push(own[at]!);
  }
  for (const plan of shared(plans)) await submit(trees[0]!.job.queue.link, plan);
}

function planOf({ job, children = [] }: Tree, above?: string): Planned[] {
  const { link } = job.queue;
  const { id: _, unique, ...fields } = requestOf(link, job);
  if (unique) throw new NotSupportedError("flows", "`deduplication` of a parent or a child");
  const jobId = storedIdOf(link.queue, job.id!);
  const metadata = { ...fields.metadata, [KEY]: job.queue.toKey(job.id!) };
  const retention = { ...fields.retention, ...(holdsParent(job) && { failed: FOR_EVER_MS }) };
  return [
    {
      link,
      request: { jobId, job: { ...fields, metadata, retention } },
      ...(above && edgeOf(job, above)),
    },
    ...children.flatMap((child) => planOf(child, jobId)),
  ];
}

/**
 * Tells whether its parent waits while it is failed. Its removal starts the parent, so time alone must not remove it:
 * as in BullMQ, a worker does when a later job fails.
 */
export function holdsParent({ parent, opts }: Pick<Tree["job"], "parent" | "opts">): boolean {
  return !!parent && !(parent.fpof || parent.cpof || parent.idof || parent.rdof) &&
    keepOf(opts.removeOnFail).count !== 0;
}

function edgeOf({ parent, opts }: Tree["job"], to: string): Pick<Planned, "edge"> {
  const { fpof, cpof, idof, rdof } = parent!;
  // A child that is removed when it fails holds nothing back.
  const ignores = cpof || idof || rdof || keepOf(opts.removeOnFail).count === 0;
  // As in BullMQ, it takes a worker to fail the parent.
  return { edge: { to, onFailure: ignores ? "ignore" : "fail", early: !!(fpof || cpof) } };
}

async function existing(beside: Link, parent: ParentOptions): Promise<Planned> {
  const stored = await linkOf(beside, parent.queue).find(parent.id, beside.patientClient);
  if (stored === undefined) throw missingParentError(keyOf(parent), "addJob");
  const { id: jobId, name, queue } = stored;
  const run = openRuns.get(jobId);
  if (run !== undefined) run.mayHaveOpenChildren = true;
  return { request: { jobId, existing: true, job: { name, queue } } };
}

/**
 * All its jobs are there, under these parents. A further flow would change nothing, but stay as long as they do.
 * Jobs of a queue with a hold may be about to go, so then the node decides. `unheld`: the queues that had none.
 */
async function isRepeated(
  tree: Tree,
  unheld: Set<string>,
  flows?: readonly string[],
): Promise<boolean> {
  const { job: { id, opts, queue: { link } }, children = [] } = tree;
  const own = opts.jobId && (await unless(403, link.find(id, link.patientClient)))?.upfront?.flows;
  if (!own || flows?.some((flow) => own.includes(flow)) === false) return false;
  if (!unheld.has(link.queue)) {
    if ((await link.patientClient.queues.get(link.queue)).hasHold) return false;
    // A hold may have ended since the job was read.
    return await isRepeated(tree, unheld.add(link.queue), flows);
  }
  for (const child of children) if (!await isRepeated(child, unheld, own)) return false;
  return true;
}

function shared(plans: readonly Planned[][]): Planned[][] {
  const flows: Planned[][] = [];
  let chars = 0;
  for (const plan of plans) {
    const [last, more] = [flows.at(-1), JSON.stringify(plan).length];
    const fits = last && last.length + plan.length <= SHARED.jobs && chars + more <= SHARED.chars;
    chars = fits ? chars + more : more;
    if (fits) last.push(...plan);
    else flows.push([...plan]);
  }
  return flows;
}

async function submit({ patientClient: client }: Link, plan: readonly Planned[]): Promise<void> {
  warnOnce("parents");
  // Of jobs with the same id, the first counts.
  const nodes = new Map<
    string,
    Planned["request"] & { key: string; dependsOn: { key: string }[] }
  >();
  for (const { request, edge } of plan) {
    const node = nodes.get(request.jobId) ??
      { ...request, key: `${request.job.name.slice(0, 50)}-${nodes.size + 1}`, dependsOn: [] };
    nodes.set(request.jobId, node);
    if (edge === undefined) continue;
    const { to, ...rule } = edge;
    const { dependsOn } = nodes.get(to)!;
    if (!dependsOn.some(({ key }) => key === node.key)) dependsOn.push({ key: node.key, ...rule });
  }
  let flow = await client.flows.submit({ upfront: true, jobs: [...nodes.values()] });
  await settled(async () => {
    try {
      flow = await client.flows.get(flow.id);
    } catch (error) {
      // The flow is stored, so no error may make the caller add it again. An outage ends, unlike a lack of the scope `read`.
      return !(isUnanswered(error) || error instanceof RefusedError && error.status >= 429);
    }
    return flow.jobs.every(({ jobId, error, state, dependsOn }) =>
      error || jobId !== null && (state !== "waiting" || dependsOn.length > 0)
    );
  });
  const refused = flow.jobs.findIndex(({ error }) => error);
  if (refused < 0) return;
  throw new NotSupportedError(
    "flows",
    `adding the job ${[...nodes.keys()][refused]} to a further flow`,
  );
}

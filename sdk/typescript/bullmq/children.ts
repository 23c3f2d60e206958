/**
 * Children: reads and removes the children of a job, which are its parents in upfront flows.
 * @module
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Job as StoredJob } from "../client.ts";
import { missingJobError, missingParentError } from "./coded_errors.ts";
import type {
  Dependencies,
  DependenciesOpts,
  DependencyKind,
  DependencyOpts,
} from "./flow_options.ts";
import { optionsIn } from "./job_fields.ts";
import { Link } from "./link.ts";
import { mapSome } from "./map_some.ts";
import { shownIdOf } from "./names.ts";
import type { JobsOptions, ParentKeys, ParentOptions } from "./options.ts";
import { unless } from "./unless.ts";

/** The metadata with a job's prefix, queue and id as BullMQ writes them. Its flow keeps that after the job is gone. */
export const KEY = "bullmq.key";
export const KINDS: readonly DependencyKind[] = ["processed", "unprocessed", "ignored", "failed"];
const PAGE_DEFAULT = 20;
/** Redis returns a small collection whole, whatever the count, and programs rely on that. */
const UNPAGED = { keys: 128, chars: 64 };
const PAUSE_MS = { first: 4, max: 250 };
const PARENT_FOLLOWS_MS = 2_000;

export interface Child {
  readonly key: string;
  readonly storedId: string;
  readonly kind: DependencyKind;
  /** Its result, or why it has failed. */
  readonly value: unknown;
  readonly opts: JobsOptions;
}

export function keyOf({ queue, id }: ParentOptions): string {
  return `${queue}:${id}`;
}

export function parentKeysOf(opts: JobsOptions & { parent: ParentOptions }): ParentKeys {
  return {
    id: opts.parent.id,
    queueKey: opts.parent.queue,
    ...(opts.failParentOnFailure && { fpof: true }),
    ...(opts.removeDependencyOnFailure && { rdof: true }),
    ...(opts.ignoreDependencyOnFailure && { idof: true }),
    ...(opts.continueParentOnFailure && { cpof: true }),
  };
}

/** A prefix may have colons, and a name may not. */
export function partsOf(qualifiedName: string): { prefix: string; queueName: string } {
  const at = qualifiedName.lastIndexOf(":");
  return {
    prefix: qualifiedName.slice(0, Math.max(0, at)),
    queueName: qualifiedName.slice(at + 1),
  };
}

/** Ids may have colons too, so the key alone doesn't tell. */
export function placeOf({ key, opts }: Child): ParentOptions {
  const id = opts.jobId && key.endsWith(`:${opts.jobId}`) ? opts.jobId : key.split(":").at(-1)!;
  return { id, queue: key.slice(0, -id.length - 1) };
}

export function linkOf({ address, database }: Link, qualifiedName: string): Link {
  const { prefix, queueName } = partsOf(qualifiedName);
  return new Link(queueName, { connection: { ...address, db: database.number }, prefix });
}

export async function childrenOf({ client }: Link, job: StoredJob | undefined): Promise<Child[]> {
  const lists = await mapSome(
    job?.upfront?.flows ?? [],
    // A flow is kept only for the jobs that have children in it.
    async (flow) => await unless(404, client.flows.parents(flow, job!.id)) ?? [],
  );
  // An id that was used again means the later job.
  const children = new Map<string, Child>();
  for (const { jobId: storedId, state, deleted, metadata, result, error } of lists.flat()) {
    const opts = optionsIn(metadata);
    const kind = kindOf({ state, deleted }, opts);
    const value = kind === "processed" ? result : error?.message;
    if (kind) {
      children.set(storedId, { key: metadata?.[KEY] ?? storedId, storedId, kind, value, opts });
    }
  }
  return [...children.values()];
}

/** Undefined: it is no dependency any more. */
export function kindOf(
  { state, deleted }: { state: string; deleted: boolean },
  opts: JobsOptions,
): DependencyKind | undefined {
  if (state === "completed") return "processed";
  if (state !== "failed" && state !== "cancelled") return "unprocessed";
  if (opts.failParentOnFailure && state === "failed") return "failed";
  if (opts.ignoreDependencyOnFailure || opts.continueParentOnFailure) {
    return state === "failed" ? "ignored" : undefined;
  }
  return deleted || opts.removeDependencyOnFailure ? undefined : "unprocessed";
}

export function only(kind: DependencyKind, children: readonly Child[]): Child[] {
  return children.filter((child) => child.kind === kind);
}

export function valuesOf<Value>(children: readonly Child[]): Record<string, Value> {
  return Object.fromEntries(children.map(({ key, value }) => [key, value as Value]));
}

/** All of them, or a page of each kind that `opts` names. A cursor of 0 ends a list. */
export function dependenciesOf(children: readonly Child[], opts: DependenciesOpts): Dependencies {
  const shown = (
    kind: DependencyKind,
    some: readonly Child[],
  ) => [
    kind,
    kind === "processed" || kind === "ignored" ? valuesOf(some) : some.map(({ key }) => key),
  ];
  const asked = KINDS.filter((kind) => opts[kind]);
  if (asked.length === 0) {
    return Object.fromEntries(KINDS.map((kind) => shown(kind, only(kind, children))));
  }
  return Object.fromEntries(asked.flatMap((kind) => {
    const all = only(kind, children);
    const { cursor = 0, count = PAGE_DEFAULT } = opts[kind]!;
    const page = pageOf(all, { cursor, count });
    const next = kind === "failed" || cursor + page.length < all.length ? cursor + count : 0;
    return [shown(kind, page), [`next${kind[0]!.toUpperCase()}${kind.slice(1)}Cursor`, next]];
  }));
}

export function pageOf(
  all: readonly Child[],
  { cursor = 0, count = PAGE_DEFAULT }: DependencyOpts,
): Child[] {
  const isSmall = all.length <= UNPAGED.keys && all.every(({ key }) => key.length <= UNPAGED.chars);
  return all.slice(cursor, isSmall ? undefined : cursor + count);
}

/** Why a parent that has started must fail without a call of its processor; undefined: it must not. */
export async function failureByChildren(link: Link, job: StoredJob): Promise<string | undefined> {
  if (!job.upfront?.early) return undefined;
  const children = await childrenOf(link, job);
  const [failed] = only("failed", children);
  if (failed !== undefined) return `child ${failed.key} failed`;
  // The child that failed it is being retried.
  const isPending = only("unprocessed", children).length > 0 &&
    !children.some(({ opts }) => opts.continueParentOnFailure);
  return isPending ? `Job ${shownIdOf(link.queue, job.id)} has pending dependencies` : undefined;
}

/**
 * Tells whether the job is gone. It stays if it runs, or a child does that would go with it.
 * `stop` is called once the children are read and checked, because it may delete the job.
 */
export async function removeTree(
  link: Link,
  job: StoredJob,
  { removeChildren = true, stop }: {
    readonly removeChildren: boolean | undefined;
    readonly stop: (() => Promise<void>) | undefined;
  },
): Promise<boolean> {
  const levels = removeChildren ? await levelsBelow(link, job, () => true) : [];
  if (levels.flat().some(({ state }) => state === "running")) return false;
  await stop?.();
  if (!await link.remove(job)) return false;
  await removeLevels(link, levels);
  await parentFollows(link, job);
  return true;
}

/** Tells whether its parent was waiting for the job `id`, and no longer is. */
export async function detach(link: Link, id: string, parent: ParentOptions): Promise<boolean> {
  const [child, above] = await Promise.all([
    link.find(id),
    linkOf(link, parent.queue).find(parent.id),
  ]);
  if (child === undefined) throw missingJobError(id, "removeChildDependency");
  if (above === undefined) throw missingParentError(keyOf(parent), "removeChildDependency");
  const open = only("unprocessed", await childrenOf(link, above));
  if (!open.some(({ storedId }) => storedId === child.id)) return false;
  const edge = { job: above.id, parent: child.id };
  await mapSome(
    child.upfront?.flows ?? [],
    (flow) => unless([404, 409], link.client.flows.detach(flow, edge)),
  );
  await parentFollows(link, child);
  return true;
}

/** Spares those that run or have ended. */
export async function removeUnprocessed(link: Link, job: StoredJob): Promise<void> {
  const levels = await levelsBelow(
    link,
    job,
    ({ state, finishedAt }) => state !== "running" && finishedAt === null,
  );
  await removeLevels(link, levels);
  const last = levels[0]?.at(-1);
  if (last !== undefined) await parentFollows(link, last);
}

/**
 * Before many jobs are removed at once: a parent in the same queue goes with its last child,
 * where it would otherwise run.
 */
export async function removeEmptiedParents(
  link: Link,
  jobs: readonly { readonly id: string; readonly isInFlow: boolean }[],
): Promise<void> {
  const going = new Set(jobs.flatMap(({ id, isInFlow }) => isInFlow ? id : []));
  if (going.size === 0) return;
  const heights = new Map<string, Promise<number>>();
  const levels: StoredJob[][] = [];
  /** How far above the removed children it is; infinite: it stays. */
  const measure = async (job: StoredJob | undefined): Promise<number> => {
    if (job?.queue !== link.queue || !job.upfront?.waiting) return Infinity;
    const open = only("unprocessed", await childrenOf(link, job));
    const below = await mapSome(open, ({ storedId }) => heightOf(storedId));
    const height = open.length === 0 ? Infinity : 1 + Math.max(...below);
    if (height < Infinity) (levels[height - 1] ??= []).push(job);
    return height;
  };
  const heightOf = (id: string) => {
    if (going.has(id)) return Promise.resolve(0);
    if (!heights.has(id)) heights.set(id, link.read(id).then(measure));
    return heights.get(id)!;
  };
  for await (const parents of link.pages({ state: "scheduled", waitingFor: "flow" })) {
    await mapSome(parents, ({ id }) => heightOf(id));
  }
  await removeLevels(link, levels.reverse());
}

/** Its children, then theirs, and so on, as far as `goes` selects them. */
async function levelsBelow(
  link: Link,
  top: StoredJob,
  goes: (job: StoredJob) => boolean,
): Promise<StoredJob[][]> {
  const levels: StoredJob[][] = [];
  const seen = new Set([top.id]);
  const below = async (parent: StoredJob) => {
    const found = await mapSome(
      await childrenOf(link, parent),
      ({ storedId }) => link.read(storedId),
    );
    // Another job may have a child's id by now.
    const isChild = ({ upfront }: StoredJob) =>
      upfront?.flows.some((flow) => parent.upfront!.flows.includes(flow));
    return found.flatMap((job) =>
      job && isChild(job) && goes(job) && !seen.has(job.id) && seen.add(job.id) ? job : []
    );
  };
  for (
    let level = await below(top);
    level.length > 0;
    level = (await mapSome(level, below)).flat()
  ) {
    levels.push(level);
  }
  return levels;
}

/** From the top, because a parent starts when its last child is gone. */
async function removeLevels(link: Link, levels: readonly StoredJob[][]): Promise<void> {
  for (const level of levels) await mapSome(level, (job) => link.remove(job));
}

/** Programs expect that the parent has noticed a child's removal when the call resolves. */
async function parentFollows(link: Link, child: StoredJob): Promise<void> {
  const { parent } = optionsIn(child.metadata);
  if (!parent || !child.upfront || child.state === "completed") return;
  await briefly(async () => {
    const above = await linkOf(link, parent.queue).find(parent.id);
    const open = only("unprocessed", await childrenOf(link, above));
    return open.length > 0
      ? !open.some(({ storedId }) => storedId === child.id)
      : !above?.upfront?.waiting;
  });
}

/** Asks until the answer is yes, less and less often. */
export async function settled(isDone: () => Promise<boolean>): Promise<void> {
  for (let ms = PAUSE_MS.first; !await isDone(); ms = Math.min(2 * ms, PAUSE_MS.max)) {
    await sleep(ms);
  }
}

/** The same, for as long as a parent may need to hear of its child. */
export function briefly(isDone: () => Promise<boolean>): Promise<void> {
  const untilMs = Date.now() + PARENT_FOLLOWS_MS;
  return settled(async () => await isDone() || Date.now() > untilMs);
}

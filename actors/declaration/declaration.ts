/**
 * Declaration: which version of a handler's declared queue, job options and schedule is in force.
 *
 * Intuition: during a deploy, old and new nodes or workers declare different things, and nothing says which is newer.
 * So the versions that were replaced are remembered. One that was never seen is new, and wins at once. One that was
 * replaced is a leftover, and wins only when the version in force has been gone for a while: that is a rollback.
 *
 * Invariants: declaration.D1. A replaced version doesn't come back while the version in force is declared.
 * declaration.D2. `revision` grows with every change of version.
 * Not here: who declares what now (live.ts), the stored form (behaviour.ts), writing (services/declarations/).
 * @module
 */
import { covers } from "../queue/namespaces.ts";
import { declaresRequireKey, type DefaultOptions } from "../job/default_options.ts";

/** How long the version in force must be gone before an earlier one returns, ms: longer than a usual restart. */
export const ROLLBACK_AFTER_MS = 30_000;
/** Replaced versions that are remembered. */
const REPLACED_MAX = 200;

/** The version of a handler that declares no queue, no job options and no schedule. */
export const NOTHING_DECLARED = "";

/** Whose declaration it is. Teams with different namespaces may have handlers of the same name. */
export interface Owner {
  readonly handler: string;
  /** Those of its workers' key, sorted; null for nodes, and for keys without namespaces. */
  readonly namespaces: readonly string[] | null;
}

/** One version of a declaration. */
export interface Version {
  /** A hash of the queue, the job options and the schedule. */
  readonly version: string;
  readonly queue: string | null;
  readonly options?: DefaultOptions | undefined;
}

/** The version in force. It is stored, so that jobs get their queue while no worker is connected. */
export interface Declaration extends Owner, Version {
  /** The version that `options` belong to. Nodes before 0.6.0 change the version, and leave them as they are. */
  readonly optionsVersion?: string;
  /** The time of the last change, ms, or more (declaration.D2). */
  readonly revision: number;
  /** Earlier versions, the latest first. */
  readonly replaced: readonly string[];
  readonly createdAtMs: number;
  /** When a node last reported that the handler exists, ms. */
  readonly confirmedAtMs: number;
}

/** What a node sees of a handler. */
export interface Sighting {
  /** The versions that nodes and workers declare now, the newest first. */
  readonly live: readonly Version[];
  /** The revision whose version it has missed for {@link ROLLBACK_AFTER_MS}. */
  readonly missed?: number | undefined;
}

/** A text that is equal for equal owners. */
export function ownerKey({ handler, namespaces }: Owner): string {
  return namespaces === null ? handler : `${handler} ${namespaces.join(" ")} `;
}

/** The state before anything was declared. */
export function firstDeclaration({ handler, namespaces }: Owner, nowMs: number): Declaration {
  return {
    handler,
    namespaces,
    version: NOTHING_DECLARED,
    queue: null,
    revision: 0,
    replaced: [],
    createdAtMs: nowMs,
    confirmedAtMs: nowMs,
  };
}

/** The declaration after a sighting; the same object if its version stays. */
export function decide(
  before: Declaration,
  { live, missed }: Sighting,
  nowMs: number,
): Declaration {
  const others = live.filter(({ version }) => version !== before.version);
  const age = ({ version }: Version) => before.replaced.indexOf(version);
  const mayRollBack = others.length === live.length && missed === before.revision; // (declaration.D1)
  const next = others.find((one) => age(one) < 0) ??
    (mayRollBack ? others.toSorted((one, other) => age(one) - age(other))[0] : undefined);
  if (next === undefined) return before;
  const replaced = new Set([before.version, ...live.map((one) => one.version), ...before.replaced]);
  replaced.delete(next.version);
  const { options: _, optionsVersion: _version, ...kept } = before;
  return {
    ...kept,
    version: next.version,
    queue: next.queue,
    ...(next.options && { options: next.options, optionsVersion: next.version }),
    revision: Math.max(nowMs, before.revision + 1), // (declaration.D2)
    replaced: [...replaced].slice(0, REPLACED_MAX),
  };
}

/** A version that nodes or workers have now. */
export interface ServedVersion extends Version {
  /** The queues that they take jobs from; null: all. */
  readonly serves: ReadonlySet<string> | null;
}

/** A declaration in force, and whether its handler exists anywhere now. */
export interface Standing extends Pick<Declaration, "namespaces" | "queue" | "createdAtMs"> {
  readonly isLive: boolean;
  readonly options?: DefaultOptions | undefined;
  /** The one in force comes first. */
  readonly served?: readonly ServedVersion[];
}

export function standingOf(declaration: Declaration, live: readonly ServedVersion[]): Standing {
  const { namespaces, queue, createdAtMs, optionsVersion, version } = declaration;
  const options = optionsVersion === version ? declaration.options : undefined;
  const rank = (one: Version) => Number(one.version !== version);
  const served = live.toSorted((one, other) => rank(one) - rank(other));
  return { namespaces, queue, createdAtMs, isLive: live.length > 0, options, served };
}

/**
 * The default options for a job in `queue`, among the declarations of its name. A team's apply only in its own queues.
 * A handler that exists goes before one that is gone, and then a team's before one without namespaces.
 */
export function declaredOptions(
  all: readonly Standing[],
  queue: string,
): DefaultOptions | undefined {
  let best: Standing | undefined;
  for (const one of all) {
    if (!covers(one.namespaces, queue)) continue;
    if (!best || (rankOf(one) - rankOf(best) || one.createdAtMs - best.createdAtMs) < 0) best = one;
  }
  return best && withRequiredKey(optionsIn(best, queue), { all, queue });
}

/** Any version that serves the queue may get a list, so items need a key while one of them requires it. */
function withRequiredKey(
  options: DefaultOptions | undefined,
  { all, queue }: { readonly all: readonly Standing[]; readonly queue: string },
): DefaultOptions | undefined {
  if (declaresRequireKey(options)) return options;
  for (const { namespaces, served } of all) {
    for (const { options: own, serves } of served ?? []) {
      if (declaresRequireKey(own) && covers(namespaces, queue) && (serves?.has(queue) ?? true)) {
        return { ...options, collect: options?.collect ?? own!.collect, requireKey: true };
      }
    }
  }
  return options;
}

function rankOf({ isLive, namespaces }: Standing): number {
  return (isLive ? 0 : 2) + (namespaces ? 0 : 1);
}

/** Workers of different queues may use one name for different jobs, so a queue gets the options of those that serve it. */
function optionsIn(standing: Standing, queue: string): DefaultOptions | undefined {
  if (standing.queue === queue) return standing.options;
  const serving = standing.served?.find(({ serves }) => serves?.has(queue) ?? true);
  if (serving !== undefined) return serving.options;
  const { options } = standing;
  if (standing.queue === null || options?.delivery === undefined) return options;
  // It would take the retries from another handler's job. Its own handler applies it at the start.
  const { delivery: _, ...others } = options;
  return others;
}

/**
 * The declared queue for a job that is submitted with a key of these namespaces, among the declarations of its name. A
 * team can't draw the jobs of another team into its queues, nor those of a handler that a node or a worker without
 * namespaces has.
 */
export function declaredQueue(
  all: readonly Standing[],
  submitter: readonly string[] | null,
): string | undefined {
  const shared = all.find(({ namespaces }) => namespaces === null);
  const sharedQueue = shared?.queue ?? undefined;
  if (submitter === null && (shared?.isLive || sharedQueue !== undefined)) return sharedQueue;
  const teams = all
    .filter((one) => one !== shared && one.queue !== null && covers(submitter, one.queue))
    .sort((one, other) => one.createdAtMs - other.createdAtMs);
  const firstQueue = teams[0]?.queue ?? undefined;
  if (firstQueue === undefined) return sharedQueue;
  // A team's key may have got other namespaces since.
  const successor = teams.find(({ isLive, namespaces }) =>
    isLive && covers(namespaces, firstQueue)
  );
  return successor?.queue ?? firstQueue;
}

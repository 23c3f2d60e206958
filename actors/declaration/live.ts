/**
 * Live declarations: what the handlers of the cluster's nodes and connected workers declare now.
 * @module
 */
import { fingerprint } from "../alert/ids.ts";
import { NOTHING_DECLARED, type Owner, ownerKey, type ServedVersion } from "./declaration.ts";
import { scheduleList, type WorkerHandler, type WorkerKey } from "./worker_handler.ts";

const VERSION_CHARS = 12;

export type DeclaringHandler = Pick<
  WorkerHandler,
  "name" | "queue" | "options" | "schedule" | "schedulePayload" | "retry"
>;

/** A node or a worker. */
export interface Declarer {
  readonly handlers: readonly DeclaringHandler[];
  /** Since when it has these handlers, ms of the wall clock. */
  readonly sinceMs: number;
  /** Absent for a node. */
  readonly key?: WorkerKey;
  /** The queues that it takes jobs from; null or absent: all. */
  readonly queues?: readonly string[] | null;
}

/** A version, with the handler of the declarer that has had it longest. */
export interface LiveVersion extends ServedVersion, Pick<Declarer, "sinceMs" | "key"> {
  readonly handler: DeclaringHandler;
}

interface GatheredVersion extends LiveVersion {
  serves: Set<string> | null;
}

export interface LiveDeclaration extends Owner {
  /** The newest first. */
  readonly versions: readonly LiveVersion[];
}

/**
 * By {@link ownerKey}. A node runs its own handler rather than a worker's, so a worker can't declare anything for that
 * name: otherwise its key could schedule built-in handlers.
 */
export function liveDeclarations(declarers: readonly Declarer[]): Map<string, LiveDeclaration> {
  const ofNodes = new Set(
    declarers.flatMap(({ key, handlers }) => key ? [] : handlers.map(({ name }) => name)),
  );
  const live = new Map<string, Owner & { readonly versions: GatheredVersion[] }>();
  for (
    const { handlers, queues = null, ...declarer } of declarers.toSorted((a, b) =>
      a.sinceMs - b.sinceMs
    )
  ) {
    const namespaces = declarer.key?.namespaces?.toSorted() ?? null;
    for (const handler of handlers) {
      if (declarer.key !== undefined && ofNodes.has(handler.name)) continue;
      const owner = { handler: handler.name, namespaces };
      const entry = live.getOrInsertComputed(ownerKey(owner), () => ({ ...owner, versions: [] }));
      const version = versionOf(handler, declarer.key);
      let known = entry.versions.find((one) => one.version === version);
      if (known === undefined) {
        const { queue = null, options } = handler;
        known = { ...declarer, handler, version, queue, options, serves: new Set() };
        entry.versions.unshift(known);
      }
      if (queues === null) known.serves = null;
      else for (const queue of queues) known.serves?.add(queue);
    }
  }
  return live;
}

/** The ids of the schedules that a handler declares. */
export function declaredScheduleIds({ name, schedule }: DeclaringHandler): string[] {
  return scheduleList(schedule).map((one) => (one as { readonly id?: string }).id ?? name);
}

const versions = new WeakMap<DeclaringHandler, string>();

/** The limits of a key count, because a schedule's jobs carry them. */
function versionOf(handler: DeclaringHandler, key: WorkerKey | undefined): string {
  const { queue, options, schedule, schedulePayload } = handler;
  if ((queue ?? options ?? schedule) === undefined) return NOTHING_DECLARED;
  let version = versions.get(handler);
  if (version === undefined) {
    const limits = schedule === undefined ? [] : [key?.handlers, key?.queue, key?.waitingMax];
    // Without options, it is the version that nodes before 0.6.0 compute.
    const declared = [queue, schedule, limits, ...options ? [options] : []];
    version = fingerprint(JSON.stringify(declared) + (schedulePayload ?? "")).slice(
      0,
      VERSION_CHARS,
    );
    versions.set(handler, version);
  }
  return version;
}

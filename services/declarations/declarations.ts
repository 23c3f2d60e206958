/**
 * Declarations: what this node knows of the queues and schedules that handlers declare, in memory.
 *
 * Intuition: every node sees the same handlers, and makes the same decisions as the stored declarations do. So a new
 * queue applies as soon as its handler is seen, and nodes needn't tell each other what they have stored.
 *
 * Not here: storing declarations and their schedules (declaration_writer.ts).
 * @module
 */
import {
  DECLARATION_KEPT_MS,
  DECLARATION_KIND,
  declarationId,
  decodeDeclaration,
  LABEL_DECLARATION,
} from "../../actors/declaration/behaviour.ts";
import {
  decide,
  type Declaration,
  declaredOptions,
  declaredQueue,
  firstDeclaration,
  type Owner,
  ownerKey,
  type Standing,
  standingOf,
} from "../../actors/declaration/declaration.ts";
import {
  declaredScheduleIds,
  type Declarer,
  type LiveDeclaration,
  liveDeclarations,
} from "../../actors/declaration/live.ts";
import type { DefaultOptions } from "../../actors/job/default_options.ts";
import { covers } from "../../actors/queue/namespaces.ts";
import type { HandlerRetry } from "../../handler/define.ts";
import type { ScheduleSpec } from "../../actors/schedule/spec.ts";
import type { Undeclared } from "../../actors/schedule/state.ts";
import {
  type Committed,
  recordsOf,
  type SettingChange,
  type SettingKind,
  SettingsCache,
} from "../../runtime/actor/settings_cache_driver.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";

/** The retry rules of a handler that a node or a connected worker has, for a caller with these namespaces. */
export type DeclaredRetry = (
  name: string,
  namespaces: readonly string[] | null,
) => HandlerRetry | undefined;

/** What follows from the declarers and the stored declarations. */
interface View {
  readonly live: ReadonlyMap<string, LiveDeclaration>;
  readonly byHandler: ReadonlyMap<string, readonly Standing[]>;
  readonly bySchedule: ReadonlyMap<string, readonly Owner[]>;
}

/** The handler that a schedule came from; undefined: it was made through the API. */
export function ownerOfSchedule({ declared, job }: ScheduleSpec): Owner | undefined {
  return declared && { handler: declared.handler, namespaces: job.namespaces?.toSorted() ?? null };
}

const DECLARATIONS: SettingKind<Committed<Declaration>> = {
  stored: { kind: DECLARATION_KIND, label: LABEL_DECLARATION },
  ...recordsOf(decodeDeclaration, declarationId),
  // For those whose handlers this node never saw.
  rereadMs: { cluster: 30_000 },
};

/** One per node. */
export class Declarations {
  readonly cache: SettingsCache<Committed<Declaration>>;
  /** By `ownerKey`. */
  readonly #stored = new Map<string, Declaration>();
  /** Made when it is needed: a deploy changes hundreds of workers. */
  #view: View | undefined;

  /** `reread` is called when the stored declarations were read again. */
  constructor(private readonly declarers: () => readonly Declarer[], reread: () => void) {
    const changed = (changes: readonly SettingChange<Committed<Declaration>>[]) =>
      changes.forEach(([before, after]) => this.#take(before?.state, after?.state));
    this.cache = new SettingsCache(DECLARATIONS, {
      changed,
      reread,
      unreadable: (_, known) => known,
    });
  }

  /** To be called when the result of `declarers` has changed. */
  declarersChanged(): void {
    this.#view = undefined;
  }

  /** The queue of a job of this name that names none, for a submitter with these namespaces. */
  queueOf(name: string, namespaces: readonly string[] | null): string | undefined {
    const all = this.#current().byHandler.get(name);
    return all && declaredQueue(all, namespaces);
  }

  /** The default options of a job of this name in this queue. */
  optionsOf(name: string, queue: string): DefaultOptions | undefined {
    const all = this.#current().byHandler.get(name);
    return all && declaredOptions(all, queue);
  }

  /** As {@link DeclaredRetry}. The rules of another team's workers are not shown. */
  retryOf(name: string, namespaces: readonly string[] | null): HandlerRetry | undefined {
    const { live, byHandler } = this.#current();
    const owner = byHandler.get(name)?.find((one) =>
      one.isLive && (one.namespaces?.some((team) => covers(namespaces, team)) ?? true)
    );
    return owner && live.get(ownerKey({ ...owner, handler: name }))?.versions[0]?.handler.retry;
  }

  /** The names of the handlers whose declaration in force has such options. */
  handlersWith(has: (options: DefaultOptions | undefined) => boolean): string[] {
    return [...this.#current().byHandler]
      .filter(([, all]) => all.some(({ options }) => has(options)))
      .map(([name]) => name);
  }

  live(): Iterable<LiveDeclaration> {
    return this.#current().live.values();
  }

  /** The handlers that declare a schedule with this id now, in any of their versions. */
  declarersOf(scheduleId: string): readonly Owner[] {
    return this.#current().bySchedule.get(scheduleId) ?? [];
  }

  /** Tells whether the handler that made this schedule still declares it. */
  isDeclared(scheduleId: string, spec: ScheduleSpec): boolean {
    const owner = ownerOfSchedule(spec);
    return owner !== undefined &&
      this.declarersOf(scheduleId).some((one) => ownerKey(one) === ownerKey(owner));
  }

  /** Null: its handler still declares it, or it was made through the API. */
  whyUndeclared(scheduleId: string, spec: ScheduleSpec): Undeclared["cause"] | null {
    const owner = ownerOfSchedule(spec);
    if (owner === undefined || this.isDeclared(scheduleId, spec)) return null;
    // The handler may have moved to a node, or to a key with other namespaces.
    const hasHandler = this.#current().byHandler.get(owner.handler)
      ?.some(({ isLive, namespaces }) => isLive && covers(namespaces, spec.job.queue));
    return hasHandler ? "removed" : "handler-gone";
  }

  stored(owner: Owner): Declaration | undefined {
    return this.#stored.get(ownerKey(owner));
  }

  /** Takes in a committed declaration, unless a later one is known, and returns it. */
  apply(snapshot: Snapshot): Declaration {
    const known = DECLARATIONS.read(snapshot);
    this.cache.apply(known);
    return known.state;
  }

  /** Forgets those that the store has deleted by now. Returns how many are left. */
  forgetExpired(nowMs: number): number {
    this.cache.forget(({ state }) => state.confirmedAtMs + DECLARATION_KEPT_MS <= nowMs);
    return this.#stored.size;
  }

  #take(before: Declaration | undefined, after: Declaration | undefined): void {
    if (after !== undefined) this.#stored.set(ownerKey(after), after);
    else if (before !== undefined) this.#stored.delete(ownerKey(before));
    if (before?.revision !== after?.revision) this.#view = undefined;
  }

  #current(): View {
    return this.#view ??= this.#makeView();
  }

  #makeView(): View {
    const live = liveDeclarations(this.declarers());
    const byHandler = new Map<string, Standing[]>();
    const bySchedule = new Map<string, Owner[]>();
    for (const [key, stored] of this.#stored) {
      if (!live.has(key)) append(byHandler, stored.handler, standingOf(stored, []));
    }
    for (const [key, one] of live) {
      const sinceMs = one.versions.at(-1)?.sinceMs ?? 0;
      const before = this.#stored.get(key) ?? firstDeclaration(one, sinceMs);
      const after = decide(before, { live: one.versions }, sinceMs);
      append(byHandler, one.handler, standingOf(after, one.versions));
      const ids = one.versions.flatMap(({ handler }) => declaredScheduleIds(handler));
      for (const id of new Set(ids)) append(bySchedule, id, one);
    }
    return { live, byHandler, bySchedule };
  }
}

function append<Item>(lists: Map<string, Item[]>, key: string, item: Item): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [item]);
  else list.push(item);
}

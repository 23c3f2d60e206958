/**
 * TenantService: reads and sets the limits that count a tenant's jobs in all queues, or in those of a namespace.
 *
 * Invariant: tenant.TS1. A change is answered when no node can start a job by the earlier limits any more.
 * Not here: what the limits mean (actors/tenant/limits.ts), and how they are obeyed (dispatch/).
 * @module
 */
import { type RunLimits, UNLIMITED } from "../../actors/limiter/limits.ts";
import { decodeQueue, draftOfQueue, QUEUE_KIND, queueId } from "../../actors/queue/behaviour.ts";
import { isQueuePattern, queuePattern } from "../../actors/queue/pauses.ts";
import type { QueueReply, TenantsMessage } from "../../actors/queue/state.ts";
import {
  decodeTenant,
  draftOfTenant,
  TENANT_KIND,
  type TenantMessage,
  tenantsLabel,
} from "../../actors/tenant/behaviour.ts";
import { tenantId } from "../../actors/tenant/ids_driver.ts";
import { type Tenant, tenantLane } from "../../actors/tenant/lanes.ts";
import {
  changedLimits,
  changedTenantSettings,
  isSet,
  type LimitChanges,
  limitsInForce,
  NOT_SET,
  type SetLimits,
  type TenantSettings,
  type TenantSettingsChange,
} from "../../actors/tenant/limits.ts";
import type { AskOutcome } from "../../runtime/actor/behaviour.ts";
import { askIdempotent } from "../../runtime/actor/idempotent_ask_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { assertQueueAccess } from "../access/permissions.ts";
import { defaultQueueSettings, type QueueSettingsCache } from "../jobs/queue_settings_cache.ts";
import { type Allows, NEEDS_UPGRADE } from "../versions/version_gate.ts";

/** The limits of every tenant. */
export interface CommonLimits {
  /** Null: they count the jobs of all queues. */
  readonly namespace: string | null;
  /** Those that apply. */
  readonly limits: RunLimits;
  /** Those that were set through the API. */
  readonly own: SetLimits;
  /** Those of `cluster.json`, which has none for a namespace. */
  readonly configured: RunLimits;
}

export interface TenantRecord extends Omit<CommonLimits, "configured"> {
  readonly key: string;
  /** On the nodes that answer, and on their workers. */
  readonly running: number;
}

/** It may be short before the end: only a null cursor ends the list. */
export interface TenantPage {
  readonly tenants: readonly TenantRecord[];
  readonly cursor: string | null;
}

/** `too-early`: a node of the previous release takes part, or may. */
export type TenantOutcome<Value> =
  | { readonly kind: "done"; readonly value: Value }
  | { readonly kind: "too-early"; readonly why: string };

/** Without a `namespace`: in all queues. */
export interface TenantsScope {
  readonly namespace?: string | undefined;
}

export interface TenantTarget extends TenantsScope {
  readonly key: string;
}

/** What the service asks of all nodes. */
export interface TenantNodes {
  /** The running jobs of these tenants' lanes. Never rejects. */
  running(lanes: readonly string[]): Promise<readonly number[]>;
  /** Resolves when all go by the stored limits of this tenant, or without a key of all (tenant.TS1). Never rejects. */
  changed(change: TenantChange, settingsAreKnown: Promise<unknown>): Promise<void>;
}

export interface TenantChange {
  readonly pattern: string;
  readonly key?: string;
}

export interface TenantServiceDeps {
  readonly clock: Clock;
  readonly system: Pick<ActorSystem, "create" | "ref" | "read" | "find" | "repair">;
  readonly queues: Pick<QueueSettingsCache, "stored" | "settings" | "all">;
  readonly configured: RunLimits;
  readonly nodes: TenantNodes;
  readonly allows: Allows;
}

const TOO_EARLY = { kind: "too-early", why: `tenants' limits ${NEEDS_UPGRADE}` } as const;

/**
 * The scope that a caller with these namespaces means. Undefined: it has several, and must name one, because each counts
 * by itself. Throws `Refused` for a namespace that it lacks.
 */
export function scopeFor(
  caller: { readonly namespaces: readonly string[] | null },
  namespace: string | undefined,
): TenantsScope | undefined {
  assertQueueAccess(caller, namespace);
  const { namespaces } = caller;
  if (namespace !== undefined || namespaces === null) return { namespace };
  return namespaces.length === 1 ? { namespace: namespaces[0] } : undefined;
}

/** It checks no access: see {@link scopeFor}. Methods reject with `Fault`. */
export class TenantService {
  constructor(private readonly deps: TenantServiceDeps) {}

  async common({ namespace }: TenantsScope): Promise<CommonLimits> {
    const own = (await this.#settings(queuePattern(namespace)))?.common ?? NOT_SET;
    const configured = namespace === undefined ? this.deps.configured : UNLIMITED;
    const limits = limitsInForce(own, configured);
    return { namespace: namespace ?? null, limits, own, configured };
  }

  async putCommon(
    scope: TenantsScope,
    changes: LimitChanges,
  ): Promise<TenantOutcome<CommonLimits>> {
    if (!this.deps.allows("tenantLimits")) return TOO_EARLY;
    return { kind: "done", value: await this.#changeCommon(scope, changes) };
  }

  /** Those of the configuration apply again. Tenants keep their own. */
  async removeCommon(scope: TenantsScope): Promise<CommonLimits> {
    const common = await this.common(scope);
    return isSet(common.own) ? await this.#changeCommon(scope, NOT_SET) : common;
  }

  /** Every key is a tenant, also one without jobs or limits. */
  async get({ namespace, key }: TenantTarget): Promise<TenantRecord> {
    const stored = await this.deps.system.read(tenantId({ pattern: queuePattern(namespace), key }));
    const limits = stored === undefined ? NOT_SET : decodeTenant(stored).limits;
    return (await this.#records({ namespace }, [{ key, limits }]))[0]!;
  }

  async put(target: TenantTarget, changes: LimitChanges): Promise<TenantOutcome<TenantRecord>> {
    if (!this.deps.allows("tenantLimits")) return TOO_EARLY;
    return { kind: "done", value: await this.#change(target, changes) };
  }

  /** The common limits apply to it again. */
  remove(target: TenantTarget): Promise<TenantRecord> {
    return this.#change(target, NOT_SET);
  }

  /** The tenants that have limits of their own, the oldest first. `limit`: up to `FIND_LIMIT_MAX`. */
  async list(
    { namespace, limit, cursor }: TenantsScope & {
      readonly limit: number;
      readonly cursor?: string | undefined;
    },
  ): Promise<TenantPage> {
    const page = await this.#find(queuePattern(namespace), { limit, cursor });
    const tenants = await this.#records({ namespace }, page.snapshots.map(decodeTenant));
    return { tenants, cursor: page.cursor };
  }

  /** After an unreadable record was deleted: if it was a pattern's settings, its tenants' own limits apply again. */
  async recordDeleted(id: string): Promise<void> {
    const pattern = this.deps.queues.all().find(({ name }) => queueId(name) === id)?.name;
    if (pattern === undefined || !isQueuePattern(pattern) || !await this.#hasAny(pattern)) return;
    await (await this.#changeSettings(pattern, { kind: "has-own" })).everywhere;
  }

  async #records(
    scope: TenantsScope,
    tenants: readonly { readonly key: string; readonly limits: SetLimits }[],
  ): Promise<TenantRecord[]> {
    const pattern = queuePattern(scope.namespace);
    const [{ namespace, limits: common }, running] = await Promise.all([
      this.common(scope),
      this.deps.nodes.running(tenants.map(({ key }) => tenantLane({ pattern, key }))),
    ]);
    return tenants.map(({ key, limits: own }, at) => (
      { key, namespace, limits: limitsInForce(own, common), own, running: running[at]! }
    ));
  }

  async #changeCommon(scope: TenantsScope, changes: LimitChanges): Promise<CommonLimits> {
    const pattern = queuePattern(scope.namespace);
    const { everywhere } = await this.#changeSettings(pattern, { kind: "common", changes });
    await this.deps.nodes.changed({ pattern }, everywhere);
    return await this.common(scope);
  }

  async #change({ namespace, key }: TenantTarget, changes: LimitChanges): Promise<TenantRecord> {
    const { queues, nodes } = this.deps;
    const pattern = queuePattern(namespace);
    const hasOwn = { kind: "has-own" } as const;
    // Also before the write, so that a crash leaves no limit that is shown but not obeyed.
    const isFirst = !queues.settings(pattern).tenants?.hasOwn &&
      isSet(changedLimits(NOT_SET, changes));
    if (isFirst) await this.#changeSettings(pattern, hasOwn);
    const limits = await this.#store({ pattern, key }, changes);
    const marked = isSet(limits) ? await this.#changeSettings(pattern, hasOwn) : undefined;
    await nodes.changed({ pattern, key }, marked?.everywhere ?? Promise.resolve());
    if (!isSet(limits)) await this.#unmarkIfNone(pattern);
    return (await this.#records({ namespace }, [{ key, limits }]))[0]!;
  }

  async #store(tenant: Tenant, changes: LimitChanges): Promise<SetLimits> {
    const { system, clock } = this.deps;
    const limits = changedLimits(NOT_SET, changes);
    const draft = draftOfTenant(tenantId(tenant), {
      ...tenant,
      limits,
      changedAtMs: clock.wallMs(),
    });
    const ref = system.ref<TenantMessage, true>(TENANT_KIND, draft.id);
    if (await system.read(draft.id) === undefined) {
      if (!isSet(limits) || (await system.create(draft)).kind === "created") return limits;
    }
    const outcome = await askIdempotent(ref, { kind: "change", changes }, { clock });
    if (outcome.kind === "missing") return await this.#store(tenant, changes);
    const isUnreadable = outcome.kind === "crashed" && outcome.unreadable !== undefined;
    if (isUnreadable && typeof await system.repair(draft.id, draft) !== "string") return limits;
    return decodeTenant(committed(outcome)).limits;
  }

  /** Without tenants that have limits, nodes read none, and the previous release can read the settings again. */
  async #unmarkIfNone(pattern: string): Promise<void> {
    if (!(await this.#settings(pattern))?.hasOwn || await this.#hasAny(pattern)) return;
    const check = crypto.randomUUID();
    await this.#changeSettings(pattern, { kind: "begin-check", check });
    if (await this.#hasAny(pattern)) return;
    await this.#changeSettings(pattern, { kind: "end-check", check });
  }

  async #hasAny(pattern: string): Promise<boolean> {
    let cursor: string | undefined;
    do {
      const page = await this.#find(pattern, { limit: 1, cursor });
      if (page.snapshots.length > 0 || page.unreadable?.length) return true;
      cursor = page.cursor ?? undefined;
    } while (cursor !== undefined);
    return false;
  }

  #find(pattern: string, { limit, cursor }: { limit: number; cursor: string | undefined }) {
    const query = { kind: TENANT_KIND, labels: [tenantsLabel(pattern)], order: "oldest" } as const;
    return this.deps.system.find({ ...query, limit, ...(cursor !== undefined && { cursor }) });
  }

  async #settings(pattern: string): Promise<TenantSettings | undefined> {
    const stored = await this.deps.system.read(queueId(pattern));
    return stored && decodeQueue(stored).tenants;
  }

  /** `everywhere` resolves when all nodes have the settings, also if an earlier request has stored them. */
  async #changeSettings(
    pattern: string,
    change: TenantSettingsChange,
  ): Promise<{ readonly everywhere: Promise<void> }> {
    const { system, clock, queues } = this.deps;
    const ref = system.ref<TenantsMessage, QueueReply>(QUEUE_KIND, queueId(pattern));
    const message = { kind: "tenants", change } as const;
    // A late copy of `begin-check` would bring back a check that a write has voided.
    const outcome = change.kind === "begin-check"
      ? await ref.ask(message)
      : await askIdempotent(ref, message, { clock });
    if (outcome.kind === "missing") {
      const tenants = changedTenantSettings(undefined, change);
      const settings = { ...defaultQueueSettings(pattern), ...(tenants && { tenants }) };
      await system.create({ ...draftOfQueue(settings, clock.wallMs()), needsRoom: false });
      return await this.#changeSettings(pattern, change);
    }
    const snapshot = committed(outcome);
    const revision = { settings: decodeQueue(snapshot), version: snapshot.version };
    return { everywhere: queues.stored.publish(revision).everywhere() };
  }
}

function committed(outcome: AskOutcome<unknown>): Snapshot {
  if (outcome.kind === "replied") return outcome.snapshot;
  const message = `the tenants' limits may not have been stored (${outcome.kind}): try again`;
  throw new Fault("tenant.set", "unavailable", { message });
}

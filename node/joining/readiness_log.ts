/**
 * ReadinessLog: logs why a node stays not ready, at its start or later, and again when the cause changes.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { listedNodeOf } from "../../runtime/cluster/contacts.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import type { Session, Store } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { adviceOn } from "./advice.ts";
import type { Joining } from "./open_cluster.ts";

export interface ReadinessLogOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly boot: InstanceId;
  readonly store: Pick<Store, "sessions">;
  readonly system: Pick<ActorSystem, "readiness">;
}

/** Watches until the node drains. A node is reported when two checks in a row find it not ready. */
export function logWhyNotReady(
  { clock, log, boot, store, system }: ReadinessLogOptions,
  { cluster, whyAlone }: Joining,
): void {
  let before: readonly Session[] | undefined;
  let logged: string | undefined;

  const report = (reasons: readonly string[], sessions: readonly Session[]): void => {
    const members = cluster?.nodes.all() ?? [boot];
    // A lease that has moved is a live node's, whatever this machine's clock says.
    const strangers = sessions.filter((now) =>
      !members.includes(now.boot) &&
      before?.some((then) => then.boot === now.boot && then.leaseUntilMs < now.leaseUntilMs)
    );
    const own = cluster === undefined ? whyAlone : cluster.cluster.ownContact;
    const advice = adviceOn(strangers.map(listedNodeOf), own);
    const message = [`node is not ready (${reasons.join("; ")})`, ...advice].join(". ");
    if (message === logged) return;
    logged = message;
    log(advice.length > 0 ? "warn" : "info", message, { event: "node.not-ready" });
  };

  const check = async (): Promise<void> => {
    // The session reports an unreachable store.
    const sessions = system.readiness().ready ? [] : await store.sessions().catch(() => []);
    const { ready, reasons } = system.readiness();
    if (reasons.includes("draining")) return;
    if (ready) logged = undefined;
    else if (before !== undefined) report(reasons, sessions);
    before = ready ? undefined : sessions;
    clock.after(SESSION_TTL_MS, () => void check());
  };
  void check();
}

/**
 * ReadinessLog: logs why a node stays not ready, at its start or later, and again when the cause changes.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import { explain } from "../../runtime/roster/explanation.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";

export interface ReadinessLogOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly system: Pick<NodeSystem, "readiness" | "participation">;
}

/** Watches until the node drains. A node is reported when two checks in a row find it not ready. */
export function logWhyNotReady({ clock, log, system }: ReadinessLogOptions): void {
  let wasReady = true;
  let logged: string | undefined;
  const check = (): void => {
    const { ready, reasons } = system.readiness();
    if (reasons.includes("draining")) return;
    const { exclusion, view } = system.participation;
    const isReadOnly = reasons.includes("store: read-only");
    const advice = exclusion ? `: ${explain(view.own, exclusion, { isReadOnly })}` : "";
    const text = `node is not ready (${reasons.join("; ")})${advice}`;
    const message = ready || wasReady ? undefined : text;
    if (message !== undefined && message !== logged) {
      log(exclusion ? "warn" : "info", message, { event: "node.not-ready" });
    }
    [wasReady, logged] = [ready, message];
    clock.after(SESSION_TTL_MS, check);
  };
  check();
}

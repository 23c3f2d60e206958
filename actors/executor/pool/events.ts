/**
 * Events: the input and the effects of the pool scheduler, and the format of orders for hosts.
 * @module
 */
import type { PlacedHandler } from "../catalog/profiles.ts";
import type { AttemptKey, AttemptOrder } from "../port.ts";
import type { HostExit } from "./host_process.ts";
import {
  type AttemptReport,
  GRACE_MS,
  type HostCommand,
  type HostEvent,
  type Profile,
  type WireOrder,
} from "./protocol.ts";

/** Input of the pool scheduler. */
export type PoolEvent =
  | { readonly kind: "order"; readonly order: AttemptOrder; readonly handler: PlacedHandler }
  | {
    readonly kind: "abort";
    readonly token: string;
    readonly reason: "cancelled" | "drain";
  }
  | {
    readonly kind: "answer";
    readonly ticket: number;
    readonly request: number;
    readonly problem: string | null;
    readonly id?: string;
  }
  | { readonly kind: "host-up"; readonly host: number }
  | { readonly kind: "host-said"; readonly host: number; readonly batch: readonly HostEvent[] }
  | { readonly kind: "host-down"; readonly host: number; readonly exit: HostExit }
  /** These profiles are about to replace all others; `fresh`: in new hosts, `count` of them. */
  | {
    readonly kind: "prepare";
    readonly profiles: readonly Profile[];
    readonly fresh: boolean;
    readonly count: number;
  }
  /** They have: new attempts use no others. */
  | { readonly kind: "retain"; readonly profiles: readonly Profile[] }
  /** End everything. */
  | { readonly kind: "close" };

/** Effects, in order. */
export type PoolEffect =
  | {
    readonly kind: "start";
    readonly host: number;
    readonly solo: boolean;
    readonly delayMs: number;
  }
  | { readonly kind: "send"; readonly host: number; readonly command: HostCommand }
  | { readonly kind: "stop"; readonly host: number }
  | {
    readonly kind: "report";
    readonly ticket: number;
    readonly key: AttemptKey;
    readonly report: AttemptReport;
  }
  /** The requested profiles are ready. */
  | { readonly kind: "warm" };

/** `order` in the form for hosts, with defaults from its handler. */
export function wireOrderOf(
  order: AttemptOrder,
  { ticket, handler, exclusive }: { ticket: number; handler: PlacedHandler; exclusive: boolean },
): WireOrder {
  return {
    ticket,
    jobId: order.key.jobId,
    attempt: order.key.attempt,
    name: handler.info.name,
    moduleUrl: handler.url,
    profile: handler.profile.id,
    payload: order.payload,
    timeoutMs: order.timeoutMs ?? handler.info.timeoutMs,
    graceMs: handler.info.graceMs ?? GRACE_MS,
    scheduledForMs: order.scheduledForMs,
    fence: order.fence,
    checkpoint: order.checkpoint,
    steps: [...order.steps],
    exclusive,
    ...(order.parents !== undefined && { parents: order.parents }),
    ...(order.run !== undefined && { run: order.run }),
    ...(order.trace !== undefined && { traceparent: order.trace.parent }),
  };
}

/**
 * TenantNodes: asks all nodes for tenants' running jobs, and has them apply changed limits (tenant.TS1).
 *
 * Intuition: a change takes two rounds. In the first, each node tells the limiters how many jobs it runs. In the second,
 * it claims its permits again, because it may have got them before the others' jobs were counted. A node that doesn't
 * answer is given the time after which it has read the limits by itself (tenant.TL1).
 * @module
 */
import { TRUSTED_MS } from "../../dispatch/tenant_limits_driver.ts";
import { deadline, delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { TenantChange, TenantNodes } from "./tenant_service.ts";

const ANSWER = { deadlineMs: 1_000 } as const;
/** How long a node is given for a read and a claim, ms. */
const APPLY_MS = 500;

export interface TenantNodesOptions {
  readonly clock: Clock;
  readonly nodes: Nodes;
  /** On this node and its workers. */
  readonly running: (lanes: readonly string[]) => readonly number[];
  /** Resolves when the limiters know what this node runs; false: it has no jobs or permits that the change concerns. */
  readonly apply: (change: TenantChange) => Promise<boolean>;
}

/** Before the runtime's start. */
export function tenantNodesOf({ clock, nodes, running, apply }: TenantNodesOptions): TenantNodes {
  const counts = nodes.channel("tenant/running", running);
  const changes = nodes.channel("tenant/changed", apply);
  /** Undefined: that node hasn't answered. */
  const askAll = <Body, Answer>(channel: Channel<Body, Answer>, body: Body) =>
    Promise.all(
      nodes.all().map((boot) =>
        deadline(channel.ask(boot, body, ANSWER), ANSWER.deadlineMs, { clock })
          .catch(() => undefined)
      ),
    );
  return {
    async running(lanes) {
      const answers = await askAll(counts, lanes);
      return lanes.map((_, at) => answers.reduce((sum, one) => sum + (one?.[at] ?? 0), 0));
    },
    async changed(change, settingsAreKnown) {
      const readAtMs = clock.monotonicMs() + TRUSTED_MS + APPLY_MS;
      await settingsAreKnown;
      const isEveryone = nodes.isComplete;
      const answers = await askAll(changes, change);
      if (nodes.isAlone) return;
      if (!isEveryone || answers.includes(undefined)) {
        await delay(Math.max(0, readAtMs - clock.monotonicMs()), { clock });
      } else if (!answers.includes(true)) return;
      await askAll(changes, change);
    },
  };
}

/**
 * LimitChanges: waits until no node can start a job by the earlier limits of a queue or a tenant.
 *
 * Intuition: a change takes two rounds. In the first, each node tells the limiters how many jobs it runs. In the second,
 * it claims its permits again, because it may have got them before the others' jobs were counted. A node that doesn't
 * answer is given the time after which it has read the limits by itself (tenant.TL1). One of the previous release isn't
 * asked: it claims as soon as it has a queue's settings.
 * @module
 */
import { TRUSTED_MS } from "../../dispatch/tenant_limits_driver.ts";
import { deadline, delay } from "../../runtime/async.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { type InstanceId, versionOfInstance } from "../../runtime/ids.ts";
import { isUpgraded } from "../versions/version_gate.ts";

const ANSWER = { deadlineMs: 1_000 } as const;
/** How long a node is given for a read and a claim, ms. */
const APPLY_MS = 500;

/** Resolves when all nodes go by the stored limits. Never rejects. */
export type AwaitObeyed<Change> = (
  change: Change,
  settingsAreKnown: Promise<unknown>,
) => Promise<void>;

export interface LimitChangesOptions<Change> {
  readonly clock: Clock;
  readonly nodes: Nodes;
  readonly channel: string;
  /** Resolves when the limiters know what this node runs; false: it has no jobs or permits that the change concerns. */
  readonly apply: (change: Change) => Promise<boolean>;
}

/** Before the runtime's start. */
export function limitChangesOf<Change>(options: LimitChangesOptions<Change>): AwaitObeyed<Change> {
  const { clock, nodes } = options;
  const channel = nodes.channel(options.channel, options.apply);
  return async (change, settingsAreKnown) => {
    const readAtMs = clock.monotonicMs() + TRUSTED_MS + APPLY_MS;
    await settingsAreKnown;
    const isEveryone = nodes.isComplete;
    const answers = await askUpgraded(channel, change, options);
    if (nodes.isAlone) return;
    if (!isEveryone || answers.includes(undefined)) {
      await delay(Math.max(0, readAtMs - clock.monotonicMs()), { clock });
    } else if (nodes.others().some(({ boot }) => !canAnswer(boot))) {
      await delay(APPLY_MS, { clock });
    } else if (!answers.includes(true)) return;
    await askUpgraded(channel, change, options);
  };
}

/** Asks all nodes but those of the previous release. Undefined: that node hasn't answered. */
export function askUpgraded<Body, Answer>(
  channel: Channel<Body, Answer>,
  body: Body,
  { clock, nodes }: { readonly clock: Clock; readonly nodes: Nodes },
): Promise<(Answer | undefined)[]> {
  return Promise.all(
    nodes.all().filter((boot) => boot === nodes.self || canAnswer(boot)).map((boot) =>
      deadline(channel.ask(boot, body, ANSWER), ANSWER.deadlineMs, { clock }).catch(() => undefined)
    ),
  );
}

function canAnswer(boot: InstanceId): boolean {
  return isUpgraded(versionOfInstance(boot));
}

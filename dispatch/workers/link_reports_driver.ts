/**
 * LinkReports: brings what workers say of their links to the roster of the node that it is about.
 *
 * Invariant: worker.LR1. Workers whose key is limited to namespaces have no say, so no team can exclude a node.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import type { SlowPoll, WorkerInfo } from "./protocol.ts";

/** One per node. */
export class LinkReports {
  readonly #slowPolls: Channel<number, void>;

  constructor(
    private readonly clock: Clock,
    nodes: Nodes,
    private readonly links: Participation["view"]["workerLinks"],
  ) {
    this.#slowPolls = nodes.channel(
      "workers/slow-poll",
      (linkMs, from) =>
        links.wasSlow({ linkMs, isElsewhere: from !== nodes.self }, clock.monotonicMs()),
    );
  }

  /** A request has come. */
  called({ key }: WorkerInfo, slowPoll: SlowPoll | undefined): void {
    this.links.called(this.clock.monotonicMs());
    if (slowPoll && key.namespaces === null) this.#slowPolls.tell(slowPoll.node, slowPoll.linkMs);
  }

  pollAnswered({ key }: WorkerInfo): void {
    if (key.namespaces === null) this.links.pollAnswered();
  }
}

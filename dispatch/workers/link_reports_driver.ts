/**
 * LinkReports: brings what workers say of their links, and the answers that they miss, to the roster of the node that it is about.
 *
 * Invariant: worker.LR1. Workers whose key is limited to namespaces have no say, so no team can exclude a node.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import { type AnswerFate, LostAnswers } from "./lost_answers.ts";
import type { SlowRequest, WorkerInfo } from "./protocol.ts";

/** One per node. */
export class LinkReports {
  readonly #slowRequests: Channel<number, void>;
  readonly #lostAnswers = new LostAnswers();
  readonly #fates: Channel<AnswerFate, void>;

  constructor(
    private readonly clock: Clock,
    private readonly nodes: Nodes,
    private readonly links: Participation["view"]["workerLinks"],
  ) {
    this.#slowRequests = nodes.channel(
      "workers/slow-request",
      (linkMs, from) =>
        links.wasSlow({ linkMs, isElsewhere: from !== nodes.self }, clock.monotonicMs()),
    );
    this.#fates = nodes.channel("workers/answer-fate", (fate) => {
      this.#lostAnswers.note(fate, clock.monotonicMs());
      links.lostLargeAnswers(this.#lostAnswers.countOf(nodes.self), clock.monotonicMs());
    });
  }

  /** A worker has shown whether it has got an attempt that this node handed out. */
  answerEnded(key: WorkerInfo["key"], fate: AnswerFate): void {
    if (key.namespaces !== null || !this.#lostAnswers.isNews(fate)) return;
    for (const node of this.nodes.since("0.10.0").all()) this.#fates.tell(node, fate);
  }

  /** A request has come. */
  called({ key }: WorkerInfo, slowRequest: SlowRequest | undefined): void {
    this.links.called(this.clock.monotonicMs());
    if (slowRequest && key.namespaces === null) {
      this.#slowRequests.tell(slowRequest.node, slowRequest.linkMs);
    }
  }

  answered({ key }: WorkerInfo): void {
    if (key.namespaces === null) this.links.answered();
  }
}

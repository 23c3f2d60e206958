/**
 * LinkReports: brings what workers say of their links, and the answers that they miss, to the roster of the node that it is about.
 *
 * Invariant: worker.LR1. Workers whose key is limited to namespaces have no say, so no team can exclude a node.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { Channel, Nodes } from "../../runtime/cluster/nodes_driver.ts";
import { fnv1a } from "../../runtime/ids.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import { type AnswerFate, LostAnswers, PACKET_CHARS } from "./lost_answers.ts";
import type { SlowRequest, WorkerInfo } from "./protocol.ts";

/** It fills a jumbo frame, even if it is compressed. */
const PADDING_CHARS_MAX = 16_000;

/** One per node. */
export class LinkReports {
  readonly #slowRequests: Channel<number, void>;
  readonly #lostAnswers = new LostAnswers();
  readonly #fates: Channel<AnswerFate, void>;

  constructor(
    private readonly clock: Clock,
    private readonly nodes: Nodes,
    private readonly view: Pick<Participation["view"], "workerLinks" | "staysWhenSlow">,
  ) {
    const links = view.workerLinks;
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
    if (key.namespaces !== null || this.nodes.isOnlyNode) return;
    if (!this.#lostAnswers.isNews(fate, this.clock.monotonicMs())) return;
    for (const node of this.nodes.all()) this.#fates.tell(node, fate);
  }

  /** What makes a small answer, which is about to be sent, a test of its node's link. Nearly all get none. */
  paddingFor(
    key: WorkerInfo["key"],
    answer: Pick<AnswerFate, "workerId" | "via" | "chars">,
  ): string | undefined {
    if (key.namespaces !== null || answer.chars >= PACKET_CHARS) return undefined;
    const chars = this.#lostAnswers.takeTest(answer, this.clock.monotonicMs());
    if (chars === 0 || this.view.staysWhenSlow) return undefined;
    return paddingOf(Math.min(chars, PADDING_CHARS_MAX) - answer.chars);
  }

  /** A request has come. */
  called({ key }: WorkerInfo, slowRequest: SlowRequest | undefined): void {
    this.view.workerLinks.called(this.clock.monotonicMs());
    if (slowRequest && key.namespaces === null) {
      this.#slowRequests.tell(slowRequest.node, slowRequest.linkMs);
    }
  }

  answered({ key }: WorkerInfo): void {
    if (key.namespaces === null) this.view.workerLinks.answered();
  }
}

/** Text that compression hardly shortens. */
function paddingOf(chars: number): string {
  let text = "";
  for (let word = ""; text.length < chars; text += word) word = fnv1a(word).toString(36);
  return text.slice(0, chars);
}

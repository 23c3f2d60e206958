/**
 * Nodes: the nodes of the cluster, and calls to any of them, including this one, which is called directly.
 * @module
 */
import type { InstanceId, NodeName } from "../ids.ts";
import type { InstanceCalls } from "./instance_calls_driver.ts";
import type { Peer } from "./peer.ts";

/** What is needed of a node's part in its cluster. */
export interface Members {
  readonly calls: Pick<InstanceCalls, "ask" | "askUntilHandled" | "tell" | "serve">;
  /** True while no other node is known or expected. */
  readonly isOnlyNode?: boolean;
  /** The other nodes that this one works with. */
  peers(): readonly Peer[];
  /** True while that node has a session. */
  isAlive(boot: InstanceId): boolean;
  /** The members that are excluded for being slow. Absent: there are none. */
  readonly slowNodes?: ReadonlySet<InstanceId> | undefined;
  /** The other nodes that have a session or take part in gossip; undefined: not known yet. */
  versions(): readonly { readonly node: NodeName }[] | undefined;
}

/** One kind of call. */
export interface Channel<Body, Answer> {
  /** Rejects if another node doesn't answer in time. */
  ask(to: InstanceId, body: Body, options?: Parameters<InstanceCalls["ask"]>[3]): Promise<Answer>;
  /** It may be lost. */
  tell(to: InstanceId, body: Body): void;
  /** Repeated until it was handled, or that node has ended. */
  deliver(to: InstanceId, body: Body): void;
}

export class Nodes {
  /** `cluster` is absent on a node that is alone. */
  constructor(
    readonly self: InstanceId,
    private readonly cluster?: Members | undefined,
    private readonly isIncluded: (peer: Peer) => boolean = () => true,
  ) {}

  /** True: this node has no cluster, so there never are others. */
  get isAlone(): boolean {
    return this.cluster === undefined;
  }

  /** True while there are no others, although some may join. */
  get isOnlyNode(): boolean {
    return this.isAlone || this.cluster?.isOnlyNode === true;
  }

  /** The other nodes that are not known to have ended or to take no part. */
  others(): Peer[] {
    return this.cluster?.peers().filter(this.isIncluded) ?? [];
  }

  /** Those of them that have a session and don't drain. */
  working(): Peer[] {
    return this.others().filter(({ boot, meta }) => !meta.draining && this.cluster?.isAlive(boot));
  }

  /** Tells whether that node should get only the work that no other can take (roster.P4). */
  isSlow(boot: InstanceId): boolean {
    return this.cluster?.slowNodes?.has(boot) ?? false;
  }

  get hasSlow(): boolean {
    return (this.cluster?.slowNodes?.size ?? 0) > 0;
  }

  /** Tells whether `others` has every node that may be at work, also those that only the store knows of. */
  get isComplete(): boolean {
    if (this.cluster === undefined) return true;
    const names = new Set(this.others().map(({ name }) => name));
    return this.cluster.versions()?.every(({ node }) => names.has(node)) ?? false;
  }

  /** This node, then the others. */
  all(): InstanceId[] {
    return [this.self, ...this.others().map(({ boot }) => boot)];
  }

  /** This node, and the others that answer the API. */
  gateways(): Nodes {
    return new Nodes(this.self, this.cluster, ({ meta }) => meta.roles.includes("gateway"));
  }

  /** Answers calls on the channel `name` with `handle`, and returns the means to make them. */
  channel<Body, Answer>(
    name: string,
    handle: (body: Body, from: InstanceId) => Answer | Promise<Answer>,
  ): Channel<Body, Answer> {
    const { self } = this;
    const calls = this.cluster?.calls;
    calls?.serve(name, (body, { boot }) => handle(body as Body, boot));
    return {
      ask: async (to, body, options) => {
        if (to === self) return await handle(body, self);
        if (calls === undefined) throw new Error(`${to} has ended`);
        return await calls.ask(to, name, body, options) as Answer;
      },
      tell: (to, body) => to === self ? void handle(body, self) : calls?.tell(to, name, body),
      deliver: (to, body) =>
        void (to === self ? handle(body, self) : calls?.askUntilHandled(to, name, body)),
    };
  }
}

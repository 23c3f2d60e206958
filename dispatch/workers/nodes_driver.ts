/**
 * Nodes: calls to any node of the cluster, including this one, which is called directly.
 * @module
 */
import type { InstanceId } from "../../runtime/ids.ts";
import type { PeerLink } from "../peer_handlers_driver.ts";

/** One kind of call. */
export interface Channel<Body, Answer> {
  /** Rejects if another node doesn't answer in time. */
  ask(to: InstanceId, body: Body, options?: { readonly deadlineMs: number }): Promise<Answer>;
  /** It may be lost. */
  tell(to: InstanceId, body: Body): void;
  /** Repeated until it was handled, or that node has ended. */
  deliver(to: InstanceId, body: Body): void;
}

export class Nodes {
  /** `link` is absent on a node that is alone. */
  constructor(readonly self: InstanceId, private readonly link?: PeerLink | undefined) {}

  /** The other nodes that are not known to have ended. */
  others(): readonly { readonly name: string; readonly boot: InstanceId }[] {
    return this.link?.others() ?? [];
  }

  /** This node, then the others. */
  all(): InstanceId[] {
    return [this.self, ...this.others().map(({ boot }) => boot)];
  }

  /** Answers calls on the channel `name` with `handle`, and returns the means to make them. */
  channel<Body, Answer>(
    name: string,
    handle: (body: Body, from: InstanceId) => Answer | Promise<Answer>,
  ): Channel<Body, Answer> {
    const { self } = this;
    const calls = this.link?.calls;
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

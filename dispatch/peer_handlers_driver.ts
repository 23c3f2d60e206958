/**
 * PeerHandlers: which handlers the other nodes have.
 *
 * Every node that runs jobs announces the names of its handlers. Versions up to 0.2.0 send none.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { InstanceId } from "../runtime/ids.ts";
import { PeerAnnouncements } from "./peer_announcements_driver.ts";
import type { Peer } from "./peer_selector.ts";

/** The way to the other nodes. */
export interface PeerLink {
  readonly calls: {
    ask(
      to: InstanceId,
      channel: string,
      body: unknown,
      options?: { readonly deadlineMs?: number; readonly traceparent?: string },
    ): Promise<unknown>;
    askUntilHandled(to: InstanceId, channel: string, body: unknown): Promise<void>;
    tell(to: InstanceId, channel: string, body: unknown): void;
    serve(channel: string, handle: (body: unknown, from: { boot: InstanceId }) => unknown): void;
  };
  /** The other nodes that are not known to have ended. */
  readonly others: () => readonly Peer[];
  /** Those of them that have a session and don't drain. */
  readonly working: () => readonly Peer[];
}

/** The link of a node in `cluster`. */
export function linkOf(cluster: {
  readonly calls: PeerLink["calls"];
  /** This node first. */
  members(): readonly (Peer & { readonly meta: { readonly draining: boolean } })[];
  isAlive(boot: InstanceId): boolean;
}): PeerLink {
  const others = () =>
    cluster.members().slice(1).filter(({ state }) => state !== "dead" && state !== "left");
  const working = () =>
    others().filter(({ boot, meta }) => !meta.draining && cluster.isAlive(boot));
  return { calls: cluster.calls, others, working };
}

/** One per node of a cluster. */
export class PeerHandlers {
  readonly #names: PeerAnnouncements<Readonly<Record<string, true>>>;

  constructor(clock: Clock, private readonly link: PeerLink) {
    this.#names = new PeerAnnouncements(clock, { link, channel: "handlers/names" });
  }

  /** Tells the other nodes that this one has these handlers now. */
  announce(names: readonly string[]): void {
    this.#names.announce(Object.fromEntries(names.map((name) => [name, true])));
  }

  /** Tells whether that node has the handler; undefined: it hasn't said. */
  has(boot: InstanceId, name: string): boolean | undefined {
    const names = this.#names.of(boot);
    return names && Object.hasOwn(names, name);
  }

  /** The other nodes that have the handler and take work. */
  nodesWith(name: string): Peer[] {
    return this.link.working().filter(({ boot }) => this.has(boot, name) === true);
  }
}

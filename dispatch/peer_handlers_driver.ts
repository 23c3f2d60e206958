/**
 * PeerHandlers: which handlers the other nodes have.
 *
 * Every node that runs jobs announces the names of its handlers.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { Peer } from "../runtime/cluster/peer.ts";
import type { InstanceId } from "../runtime/ids.ts";
import { PeerAnnouncements } from "./peer_announcements_driver.ts";

/** One per node of a cluster. */
export class PeerHandlers {
  readonly #names: PeerAnnouncements<Readonly<Record<string, true>>>;

  /** `changed` is called when `isElsewhere` may have other answers. */
  constructor(clock: Clock, private readonly nodes: Nodes, changed: () => void) {
    this.#names = new PeerAnnouncements(clock, { nodes, channel: "handlers/names", changed });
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

  /** Tells whether any other node has said that it has the handler. */
  isElsewhere(name: string): boolean {
    return this.#names.all().some((names) => Object.hasOwn(names, name));
  }

  /** The other nodes that have the handler and take work. */
  nodesWith(name: string): Peer[] {
    return this.nodes.working().filter(({ boot }) => this.has(boot, name) === true);
  }
}

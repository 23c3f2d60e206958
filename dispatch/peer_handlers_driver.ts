/**
 * PeerHandlers: which handlers the other nodes have.
 *
 * Every node that runs jobs announces the names of its handlers. One that declares `collect` also counts as a second
 * handler, which its lists need.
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
  #own: ReadonlySet<string> = new Set();

  /** `changed` is called when `isElsewhere` may have other answers. */
  constructor(clock: Clock, private readonly nodes: Nodes, changed: () => void) {
    this.#names = new PeerAnnouncements(clock, { nodes, channel: "handlers/names", changed });
  }

  /** Tells the other nodes that this one has these handlers now, of which those in `collecting` declare `collect`. */
  announce(names: readonly string[], collecting: readonly string[]): void {
    this.#own = new Set([...names, ...collecting.map(forLists)]);
    this.#names.announce(Object.fromEntries(this.#own.values().map((name) => [name, true])));
  }

  /** The handler that a node must have to get a job of this name. */
  neededFor(name: string, isList: boolean): string {
    if (!isList) return name;
    const collecting = forLists(name);
    return this.#own.has(collecting) || this.isElsewhere(collecting) ? collecting : name;
  }

  /** Tells whether only other nodes declare `collect` for the handler. */
  collectsOnlyElsewhere(name: string): boolean {
    return !this.#own.has(forLists(name)) && this.isElsewhere(forLists(name));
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

/** No handler's name has a space. */
function forLists(name: string): string {
  return `${name} lists`;
}

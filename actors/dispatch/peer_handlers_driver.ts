/**
 * PeerHandlers: which handlers the other nodes have.
 *
 * Every node that runs jobs sends the names of its handlers to all others: when they change, when it meets a node, and
 * now and then in case that node has forgotten them. Versions up to 0.2.0 send none.
 * @module
 */
import type { Clock } from "../../runtime/clock.ts";
import type { InstanceId } from "../../runtime/ids.ts";
import type { Peer } from "./peer_selector.ts";

const NAMES = "handlers/names";
/** How often a node looks for others that lack its names, ms. */
const CHECK_EVERY_MS = 500;
/** Names are sent again after this long, ms. Those of a node that is gone are kept twice as long. */
const REPEAT_EVERY_MS = 30_000;

/** The way to the other nodes. */
export interface PeerLink {
  readonly calls: {
    ask(
      to: InstanceId,
      channel: string,
      body: unknown,
      options?: { readonly deadlineMs?: number },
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

interface NamesMessage {
  /** Grows with each change, so that a delayed message changes nothing. */
  readonly version: number;
  readonly names: readonly string[];
}

interface Heard {
  readonly version: number;
  readonly names: ReadonlySet<string>;
  readonly atMs: number;
}

/** One per node of a cluster. */
export class PeerHandlers {
  readonly #heard = new Map<InstanceId, Heard>();
  /** When each node was sent the present names, ms; a node that didn't answer is left out. */
  readonly #sentAtMs = new Map<InstanceId, number>();
  #own: NamesMessage | undefined;

  constructor(private readonly clock: Clock, private readonly link: PeerLink) {
    link.calls.serve(NAMES, (message, { boot }) => {
      const { version, names } = message as NamesMessage;
      if (version < (this.#heard.get(boot)?.version ?? 0)) return;
      this.#heard.set(boot, { version, names: new Set(names), atMs: clock.monotonicMs() });
    });
    this.#check();
  }

  /** Tells the other nodes that this one has these handlers now. */
  announce(names: readonly string[]): void {
    this.#own = { version: (this.#own?.version ?? 0) + 1, names };
    this.#sentAtMs.clear();
    this.#send(this.link.others());
  }

  /** Tells whether that node has the handler; undefined: it hasn't said. */
  has(boot: InstanceId, name: string): boolean | undefined {
    return this.#heard.get(boot)?.names.has(name);
  }

  /** The other nodes that have the handler and take work. */
  nodesWith(name: string): Peer[] {
    return this.link.working().filter(({ boot }) => this.has(boot, name) === true);
  }

  #check(): void {
    this.clock.after(CHECK_EVERY_MS, () => {
      const others = this.link.others();
      const present = new Set(others.map(({ boot }) => boot));
      const nowMs = this.clock.monotonicMs();
      for (const [boot, atMs] of this.#sentAtMs) {
        if (!present.has(boot) || nowMs - atMs >= REPEAT_EVERY_MS) this.#sentAtMs.delete(boot);
      }
      for (const [boot, { atMs }] of this.#heard) {
        if (!present.has(boot) && nowMs - atMs >= 2 * REPEAT_EVERY_MS) this.#heard.delete(boot);
      }
      this.#send(others);
      this.#check();
    });
  }

  #send(others: readonly Peer[]): void {
    if (this.#own === undefined) return;
    for (const { boot } of others) {
      if (this.#sentAtMs.has(boot)) continue;
      this.#sentAtMs.set(boot, this.clock.monotonicMs());
      this.link.calls.ask(boot, NAMES, this.#own).catch(() => this.#sentAtMs.delete(boot));
    }
  }
}

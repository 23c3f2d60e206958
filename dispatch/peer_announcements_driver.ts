/**
 * PeerAnnouncements: a value of each node, as the other nodes know it.
 *
 * A node sends its value to all others: when it changes, when it meets a node, and now and then in case that node has
 * forgotten it.
 * @module
 */
import type { Clock } from "../runtime/clock.ts";
import type { Channel, Nodes } from "../runtime/cluster/nodes_driver.ts";
import type { InstanceId } from "../runtime/ids.ts";

/** How often a node looks for others that lack its value, ms. */
const CHECK_EVERY_MS = 500;
/** It is sent again after this long, ms. That of a node that is gone is kept twice as long. */
const REPEAT_EVERY_MS = 30_000;

interface Announcement<Value> {
  /** Grows with each change, so that a delayed message changes nothing. */
  readonly version: number;
  readonly value: Value;
}

export interface PeerAnnouncementsOptions {
  readonly nodes: Nodes;
  readonly channel: string;
  /** Called when the result of `all` may have changed. */
  readonly changed: () => void;
}

/** One per node of a cluster and channel. Values are JSON. */
export class PeerAnnouncements<Value> {
  readonly #heard = new Map<InstanceId, Announcement<Value> & { readonly atMs: number }>();
  /** When each node was sent the present value, ms; a node that didn't answer is left out. */
  readonly #sentAtMs = new Map<InstanceId, number>();
  readonly #nodes: Nodes;
  readonly #channel: Channel<Announcement<Value>, void>;
  #present: ReadonlySet<InstanceId> = new Set();
  #own: Announcement<Value> | undefined;

  constructor(private readonly clock: Clock, private readonly options: PeerAnnouncementsOptions) {
    this.#nodes = options.nodes;
    this.#channel = this.#nodes.channel(options.channel, ({ version, value }, boot): void => {
      const known = this.#heard.get(boot);
      if (version < (known?.version ?? 0)) return;
      const isNew = version !== known?.version;
      const atMs = clock.monotonicMs();
      this.#heard.set(boot, isNew ? { version, value, atMs } : { ...known, atMs });
      if (isNew) options.changed();
    });
    this.#check();
  }

  /** Tells the other nodes that this one has this value now. */
  announce(value: Value): void {
    this.#own = { version: (this.#own?.version ?? 0) + 1, value };
    this.#sentAtMs.clear();
    this.#send(this.#others());
  }

  /** Undefined: that node hasn't said. */
  of(boot: InstanceId): Value | undefined {
    return this.#heard.get(boot)?.value;
  }

  /** The values of the other nodes that are not known to have ended. */
  all(): Value[] {
    return this.#others().map((boot) => this.of(boot)).filter((value) => value !== undefined);
  }

  hasHeardAll(): boolean {
    return this.#others().every((boot) => this.#heard.has(boot));
  }

  #others(): InstanceId[] {
    return this.#nodes.others().map(({ boot }) => boot);
  }

  #check(): void {
    this.clock.after(CHECK_EVERY_MS, () => {
      const [before, present] = [this.#present, new Set(this.#others())];
      const nowMs = this.clock.monotonicMs();
      for (const [boot, atMs] of this.#sentAtMs) {
        if (!present.has(boot) || nowMs - atMs >= REPEAT_EVERY_MS) this.#sentAtMs.delete(boot);
      }
      for (const [boot, { atMs }] of this.#heard) {
        if (!present.has(boot) && nowMs - atMs >= 2 * REPEAT_EVERY_MS) this.#heard.delete(boot);
      }
      this.#present = present;
      this.#send(present);
      this.#check();
      const isSame = before.size === present.size && [...before].every((one) => present.has(one));
      if (!isSame) this.options.changed();
    });
  }

  #send(others: Iterable<InstanceId>): void {
    if (this.#own === undefined) return;
    for (const boot of others) {
      if (this.#sentAtMs.has(boot)) continue;
      this.#sentAtMs.set(boot, this.clock.monotonicMs());
      this.#channel.ask(boot, this.#own).catch(() => this.#sentAtMs.delete(boot));
    }
  }
}

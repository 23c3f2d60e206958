/**
 * Cluster: a node's part in its cluster: the members, the shards that each owns, and the delivery of messages to their
 * actors.
 *
 * Intuition: this class connects membership, the ownership view, the shard allocator and remote delivery, so that each
 * learns of changes in the others. The node's runtime sees it as {@link RemoteNodes} and knows nothing of gossip or
 * connections.
 *
 * Invariant: cluster.CL1. When an instance is seen to have ended, every adopted actor with work that ran there is told
 * to check it again.
 * @module
 */
import { fallBackTo, reportIfBug } from "../caught_bug.ts";
import type { MessageOutcome } from "../actor/envelope.ts";
import type { Clock } from "../clock.ts";
import { type InstanceId, type NodeName, type ShardId, versionOfInstance } from "../ids.ts";
import type { Load } from "../membership/messages.ts";
import { Membership } from "../membership/membership_driver.ts";
import type { SwimIdentity } from "../membership/local_member.ts";
import type { MemberView } from "../membership/swim_events.ts";
import type { Fence } from "../store/port.ts";
import type {
  ActorLocation,
  ActorMessage,
  InsertNotice,
  JournalAppend,
  RemoteNodes,
} from "../system/remote_nodes.ts";
import type { NodeSystem } from "../system/node_system.ts";
import type { Transport } from "../transport/port.ts";
import { isTooOld } from "../roster/old_nodes.ts";
import { type Contact, isStandby, keysFit, type ListedNode } from "../roster/session_notes.ts";
import { SESSION_TTL_MS } from "../limits.ts";
import { RemoteDelivery } from "./remote_delivery_driver.ts";
import { OwnershipView, type SessionsReading } from "./ownership_view.ts";
import { ShardAllocator } from "./shard_allocator_driver.ts";
import { InstanceCalls } from "./instance_calls_driver.ts";

/** What a node's part in its cluster is made of. */
export interface ClusterOptions {
  readonly clock: Clock;
  readonly transport: Transport;
  readonly identity: SwimIdentity;
  /** A fingerprint of the transport's key; absent: it has none. */
  readonly key?: string | undefined;
  /** That of a further key which it accepts, while the cluster's key is being changed. */
  readonly secondKey?: string | undefined;
  /** See `Notes.addressFault`; absent: nothing is known of the machine. */
  readonly addressFault?: (() => string | undefined) | undefined;
  /** Number of shards of the cluster. */
  readonly shards: number;
  /** Uniform in [0, 1). */
  readonly chance: () => number;
  /** See `MembershipOptions`. */
  readonly seeds: readonly string[];
  readonly resolve: (host: string) => Promise<readonly string[]>;
  /** How busy this node is now. */
  readonly load: () => Load;
  readonly log: (
    level: "info" | "warn" | "error",
    message: string,
    fields: Readonly<Record<string, unknown>>,
  ) => void;
}

const GOSSIP = "gossip";
const RELEASED = "shards/released";
const RENEW = "roster/renew";
/** How long a probe waits for its answer, ms. A node that is further away can't keep its session. */
const PROBE_MS = SESSION_TTL_MS;

/** A node's part in its cluster. */
export class Cluster implements RemoteNodes {
  /** Calls to other instances, and this one's answers to theirs. */
  readonly calls: InstanceCalls;
  readonly #options: ClusterOptions;
  readonly #owners = new OwnershipView();
  readonly #membership: Membership;
  readonly #allocator: ShardAllocator;
  /** Addresses of the known members, by instance id. */
  readonly #addresses = new Map<InstanceId, string>();
  /** Those of them whose sessions were seen to end. */
  #lapsed: ReadonlySet<InstanceId> = new Set();
  /** Nodes that have stopped in order since the sessions were last read. */
  readonly #left = new Set<InstanceId>();
  #delivery: RemoteDelivery | undefined;
  #system: NodeSystem | undefined;
  #versions: readonly { node: NodeName; version: string | null }[] | undefined;

  constructor(options: ClusterOptions) {
    this.#options = options;
    const { clock, transport, identity, chance, seeds, resolve, shards } = options;
    this.#membership = new Membership({
      clock,
      identity,
      chance,
      seeds,
      resolve,
      wire: {
        send: (to, message) => void transport.tell(to, GOSSIP, message),
        receive: (handler) =>
          transport.serve(GOSSIP, (message, { boot, address }) => {
            if (!isTooOld(boot)) return handler(message, address);
            // A lone node seldom reads the sessions, and would be late to log this one (roster.V2).
            void this.#system?.participation.refresh().catch(reportIfBug);
          }),
      },
      changed: ({ member, from, to }) => this.#memberChanged(member, { from, to }),
      isDistrusted: (boot) => this.#system?.participation.view.exclusionOf(boot) !== undefined,
      answered: (boot, askedMs) => this.#system?.participation.answered(boot, askedMs),
      superseded: (by) =>
        options.log("error", "another node was started under this node's name", {
          event: "member.superseded",
          node: by.name,
          peer: by.meta.peer,
        }),
    });
    this.#allocator = new ShardAllocator({
      clock,
      shards,
      self: identity.boot,
      members: () =>
        this.members().filter(({ boot }) => !this.#isOnStandby(boot) && !this.slowNodes?.has(boot)),
      isOnlyNode: () => this.isOnlyNode,
      owners: this.#owners,
      want: (wanted, nextOwnerOf) => this.#system?.setWantedShards(wanted, nextOwnerOf),
    });
    this.calls = new InstanceCalls({
      clock,
      transport,
      self: identity.boot,
      addressOf: (boot) => this.#addresses.get(boot),
      isAlive: (boot) => this.isAlive(boot),
    });
    transport.serve(RELEASED, () => this.#system?.checkShardsSoon());
    this.calls.serve(
      RENEW,
      (contact, from) => this.#system?.participation.renewFor(from, contact as string),
    );
  }

  /** Connects this part with the runtime, which was created with it as its `remoteNodes`. */
  join(system: NodeSystem): void {
    this.#system = system;
    const { transport, shards } = this.#options;
    this.#delivery = new RemoteDelivery({
      transport,
      shards,
      owners: this.#owners,
      addressOf: (boot) => this.#addresses.get(boot),
      local: {
        router: system.router,
        hosts: (id) => system.ownsShardOf(id),
        scheduled: (entries) => system.scheduled(entries),
      },
    });
  }

  /** Starts looking for other nodes. */
  start(): void {
    this.#membership.start();
  }

  /** Everyone known, this node first. */
  members(): MemberView[] {
    return this.#membership.members();
  }

  /** The other nodes that this one works with. Gossip may call one dead for a while after it answers again. */
  peers(): MemberView[] {
    const { view, isOut } = this.#system?.participation ?? {};
    if (isOut) return [];
    return this.members().slice(1).filter(({ boot, state }) => {
      if (state === "left" || this.#lapsed.has(boot)) return false;
      if (view?.exclusionOf(boot) && this.#isOnStandby(boot)) return false;
      return state !== "dead" ||
        this.isAlive(boot) && view!.silenceOf(boot) < SESSION_TTL_MS + view!.turnMs;
    });
  }

  /**
   * The other nodes that have a live session or take part in gossip. Undefined until the sessions have been read.
   */
  versions(): readonly { node: NodeName; version: string | null }[] | undefined {
    return this.#versions;
  }

  /** What membership has counted since its start. */
  get counts(): Membership["counts"] {
    return this.#membership.counts;
  }

  /** The fences, as last seen. */
  fences(): Fence[] {
    return this.#owners.fences();
  }

  /** The owner of `shard`, as last seen. */
  ownerOf(shard: ShardId): InstanceId | undefined {
    return this.#owners.ownerOf(shard)?.boot;
  }

  /** True once this node has been given its share of the shards. */
  get joined(): boolean {
    return this.#allocator.settled;
  }

  get isOnlyNode(): boolean {
    return this.#options.seeds.length === 0 && this.#versions?.length === 0;
  }

  get contact(): Contact {
    const { transport, key = "", secondKey } = this.#options;
    return { peer: transport.address, key, secondKey };
  }

  ping(to: ListedNode): void {
    const address = this.#addressOf(to);
    if (address !== undefined) this.#membership.ping(to.boot, address);
  }

  /** It is gossip without news, which a node answers when it is asked. */
  async probe(to: ListedNode, bytes: number): Promise<boolean> {
    const { transport, identity: { boot: from } } = this.#options;
    const address = this.#addressOf(to);
    if (address === undefined) return false;
    const body = { kind: "gossip", from, updates: [], loads: [], padding: "x".repeat(bytes) };
    return await transport.ask(address, GOSSIP, body, { deadlineMs: PROBE_MS, isProbe: true })
      .then(() => true, fallBackTo(false));
  }

  addressFault(): string | undefined {
    return this.#options.addressFault?.();
  }

  reconnect({ peer }: ListedNode): void {
    // A stray node may name a member's address.
    const isItsOwn = this.#others.filter((one) => one.peer === peer).length === 1;
    if (isItsOwn) this.#options.transport.forget(peer);
  }

  async renewThrough({ boot }: ListedNode, contact: string): Promise<boolean> {
    return await this.calls.ask(boot, RENEW, contact).catch(fallBackTo(false)) === true;
  }

  hasLeft(boot: InstanceId): boolean {
    return this.#left.has(boot);
  }

  /** The fingerprint of the key with which the node at this address listens, if its session tells. */
  keyAt(address: string): string | undefined {
    return this.#others.filter(({ peer }) => peer === address).sort((one, other) =>
      other.leaseUntilMs - one.leaseUntilMs
    )[0]?.key;
  }

  /** This node takes no new work: its shards move to others. */
  drain(): void {
    this.#membership.describe({ draining: true });
    this.#allocator.look();
  }

  /** Announces that this node leaves, then sends nothing more. The transport stays open. */
  async leave(): Promise<void> {
    this.#allocator.close();
    await this.#membership.leave();
    this.#membership.close();
  }

  deliver(
    to: ActorLocation,
    message: ActorMessage,
    settle: (settled: MessageOutcome<unknown>) => void,
  ): void {
    if (this.#delivery === undefined || this.#system?.participation.isOut) {
      return settle({ kind: "busy" });
    }
    this.#delivery.deliver(to, message, settle);
  }

  append(entry: JournalAppend, shard: ShardId): Promise<boolean> {
    if (this.#system?.participation.isOut) return Promise.resolve(false);
    return this.#delivery?.append(entry, shard) ?? Promise.resolve(false);
  }

  scheduled(entry: InsertNotice, shard: ShardId): void {
    this.#delivery?.scheduled(entry, shard);
  }

  observed(fences: readonly Fence[], seen: SessionsReading): void {
    const sessions = seen.sessions.filter((session) => !isStandby(session));
    const ended = this.#owners.observe(fences, { ...seen, sessions });
    this.#lapsed = new Set(
      [...this.#lapsed, ...ended].filter((boot) =>
        this.#addresses.has(boot) && !this.isAlive(boot)
      ),
    );
    this.#left.clear();
    const fitting = this.#others.filter((one) => one.peer !== "" && keysFit(this.contact, one));
    this.#membership.meet(fitting.flatMap(({ peer, isStandby }) => isStandby ? [] : peer));
    this.#noteVersions();
    this.#membership.setOwnLoad(this.#options.load());
    this.#allocator.look();
    if (ended.length > 0) this.#system?.adoptAll(); // (cluster.CL1)
  }

  released(_shards: readonly ShardId[], nextOwner: NodeName | null): void {
    const { transport, identity } = this.#options;
    for (const { name, boot, meta, state } of this.#membership.members()) {
      if (boot === identity.boot || state !== "alive") continue;
      if (nextOwner === null || nextOwner === name) transport.tell(meta.peer, RELEASED, null);
    }
  }

  isAlive(boot: InstanceId): boolean {
    return this.#owners.isAlive(boot);
  }

  /** These get no shards, and only the work that no other node can take (roster.P4). */
  get slowNodes(): ReadonlySet<InstanceId> | undefined {
    return this.#system?.participation.view.slowNodes;
  }

  get #others(): readonly ListedNode[] {
    return this.#system?.participation.view.others ?? [];
  }

  /** Undefined if it has none, or names this node's. */
  #addressOf({ boot, peer }: ListedNode): string | undefined {
    const address = peer || this.#addresses.get(boot);
    return address === this.contact.peer ? undefined : address;
  }

  #isOnStandby(boot: InstanceId): boolean {
    if (boot === this.#options.identity.boot) {
      return this.#system?.participation.view.isStandby ?? true;
    }
    return this.#others.some((one) => one.boot === boot && one.isStandby);
  }

  #noteVersions(): void {
    const versions = new Map<InstanceId, { node: NodeName; version: string | null }>();
    for (const [boot, node] of this.#owners.live()) {
      versions.set(boot, { node, version: versionOfInstance(boot) });
    }
    for (const { boot, name, state, meta } of this.members()) {
      if (state === "left" || this.#isOnStandby(boot)) versions.delete(boot);
      else if (state !== "dead" || versions.has(boot)) {
        versions.set(boot, { node: name, version: meta.version });
      }
    }
    versions.delete(this.#options.identity.boot);
    this.#versions = [...versions.values()];
  }

  #memberChanged(
    member: MemberView,
    { from, to }: { from: MemberView["state"] | null; to: MemberView["state"] | null },
  ): void {
    const { name, boot, meta } = member;
    if (to === "left") this.#left.add(boot);
    if (to === null) this.#addresses.delete(boot);
    else this.#addresses.set(boot, meta.peer);
    if (this.#versions !== undefined) this.#noteVersions();
    if (from !== to) {
      this.#options.log(to === "dead" || to === "suspect" ? "warn" : "info", "member", {
        event: "member.changed",
        node: name,
        boot,
        peer: meta.peer,
        from,
        to,
      });
    }
    if (to === "dead" || to === "left" || to === null) {
      this.#options.transport.forget(meta.peer);
    }
    this.#allocator.look();
  }
}

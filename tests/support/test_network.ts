/**
 * TestNetwork: a network for one test, in which the links between machines can break, whole or in part.
 *
 * Each machine is a network namespace on one bridge of this computer. Two of them are disconnected by giving each a
 * wrong hardware address of the other: packets are lost without an error. Needs Linux, root and `ip` (iproute2); {@link
 * hasTestNetwork} tells whether they are there. Firewall rules also need `nft` (nftables), and
 * delays need `vde_switch` and `wirefilter`.
 * @module
 */
import { ip } from "./ip_command.ts";
import { delayPackets } from "./link_delay.ts";
import { lockNetwork } from "./network_lock.ts";

/** A machine of the network. */
export interface TestMachine {
  readonly address: string;
  /** Runs a program on it: put this before the program and its arguments. */
  readonly through: readonly string[];
}

/** The place of servers that a test puts on no machine. */
export const THIS_COMPUTER: TestMachine = { address: "127.0.0.1", through: [] };

/** What a broken link does with packets. */
export type Breakage =
  | { readonly kind: "silent" }
  /** It answers them by closing their connection. */
  | { readonly kind: "refusing" }
  /** It drops the large ones, as a tunnel with a wrong MTU does. */
  | { readonly kind: "small-only" }
  | { readonly kind: "lossy"; readonly percent: number };

export interface NetworkOptions {
  /** True: it may exist beside others of its kind. Only for suites without a browser; see `lockNetwork`. */
  readonly sideBySide?: boolean;
}

const NOBODYS_HARDWARE = "02:00:00:00:00:00";
const SUBNETS = 250;
/** Has an interface send packets of a real size, so that rules see each. */
const SINGLE_PACKETS = "gso_max_segs 1";
/** Added to the last number of a machine's address when it changes. */
const OTHER_ADDRESS = 100;

export class TestNetwork implements AsyncDisposable {
  readonly #machines: string[] = [];
  readonly #bridge: string;
  #delays = new AsyncDisposableStack();
  /** Short, because names of network interfaces have at most 15 characters. */
  readonly #name = `or${crypto.randomUUID().slice(0, 8)}`;
  readonly #subnet: string;

  private constructor(private readonly lock: Deno.FsFile, subnet: number) {
    this.#bridge = bridgeOf(subnet);
    this.#subnet = `10.213.${subnet}`;
  }

  /** The address of this computer for the machines. */
  get gateway(): string {
    return `${this.#subnet}.254`;
  }

  /** Creates one. Rejects when this computer can't. */
  static async create({ sideBySide }: NetworkOptions = {}): Promise<TestNetwork> {
    using undo = new DisposableStack();
    const lock = undo.use(await lockNetwork(sideBySide ? "use" : "change"));
    const network = new TestNetwork(lock, await addBridge());
    await ip(`addr add ${network.gateway}/24 dev ${network.#bridge}`);
    await ip(`link set ${network.#bridge} up`);
    undo.move();
    return network;
  }

  /** Adds a machine, with `unreachable` as an address of its own that no other has a route to. */
  async add(unreachable?: string): Promise<TestMachine> {
    const number = this.#machines.length + 1;
    const name = `${this.#name}n${number}`;
    const address = this.#addressOf(number);
    await ip(`netns add ${name}`);
    this.#machines.push(name);
    await ip(`link add ${name} type veth peer name eth0 netns ${name}`);
    await ip(`link set ${name} master ${this.#bridge} up`);
    await ip(`-n ${name} addr add ${address}/24 dev eth0`);
    await ip(`-n ${name} link set eth0 up ${SINGLE_PACKETS}`);
    await ip(`-n ${name} link set lo up`);
    if (unreachable) await ip(`-n ${name} addr add ${unreachable}/32 dev lo`);
    return { address, through: ["ip", "netns", "exec", name] };
  }

  /** Disconnects the machines of one set from those of the other; numbers from 0, in the order of `add`. */
  async cut(ones: readonly number[], others: readonly number[]): Promise<void> {
    await this.#each(
      ones,
      others,
      (to) => `neigh replace ${to} lladdr ${NOBODYS_HARDWARE} dev eth0 nud permanent`,
    );
  }

  /** Connects them again. */
  async heal(ones: readonly number[], others: readonly number[]): Promise<void> {
    await this.#each(ones, others, (to) => `neigh del ${to} dev eth0`);
  }

  /** Has a machine's firewall drop what arrives for a port, from one machine or all. Its own connections still work. */
  async closePort(
    machine: number,
    { port, from }: { readonly port: number; readonly from?: number },
  ): Promise<void> {
    const source = from === undefined ? "iif eth0" : `ip saddr ${this.#addressOf(from + 1)}`;
    await this.#filter(machine, `${source} tcp dport ${port} drop`);
  }

  /** Breaks the links between two sets in both directions. Packets are lost where they arrive, so no sender is told. */
  async break(
    [ones, others]: readonly [readonly number[], readonly number[]],
    breakage: Breakage,
  ): Promise<void> {
    await this.breakOneWay({ from: ones, to: others }, breakage);
    await this.breakOneWay({ from: others, to: ones }, breakage);
  }

  /** The same, in one direction. */
  async breakOneWay(
    { from, to }: { readonly from: readonly number[]; readonly to: readonly number[] },
    breakage: Breakage,
  ): Promise<void> {
    const addresses = from.map((machine) => this.#addressOf(machine + 1));
    const rule = `ip saddr { ${addresses} } ${ruleOf(breakage)}`;
    await Promise.all(to.map((machine) => this.#filter(machine, rule)));
  }

  /**
   * Drops all that a machine sends on a connection, from the first packet on that has only the last five bytes of a
   * message, or fewer. Without a `port`, it watches all connections between the two. Returns a function that tells
   * whether that packet has come.
   */
  async loseTail(
    { from, to, port }: { readonly from: number; readonly to: number; readonly port?: number },
  ): Promise<() => Promise<boolean>> {
    // In packets this small, every seventh message ends so. The headers take 52 bytes.
    await this.run(from, `ip route replace ${this.#addressOf(to + 1)} dev eth0 mtu lock 88`);
    const sender = `ip saddr ${this.#addressOf(from + 1)}${port ? ` tcp sport ${port}` : ""}`;
    await this.run(
      to,
      "nft add table ip test ; add set ip test lost { type inet_service ; flags dynamic ; }",
    );
    await this.#filter(to, `${sender} ip length 53-57 add @lost { tcp sport }`);
    await this.#filter(to, `${sender} tcp sport @lost drop`);
    return async () => (await this.run(to, "nft list set ip test lost")).includes("elements");
  }

  /**
   * Has a machine track its connections from now on, and forget those that are idle so long. That does no harm until
   * {@link dropForgotten}.
   */
  async trackConnections(machine: number, idleSeconds: number): Promise<void> {
    await this.run(
      machine,
      "nft add table ip tracking ; " +
        "add chain ip tracking departures { type filter hook output priority 0 ; } ; " +
        "add rule ip tracking departures ct state new accept",
    );
    // These settings belong to the machine's namespace.
    const settings = ["loose=0", `timeout_established=${idleSeconds}`];
    for (const one of settings) {
      await this.run(machine, `sysctl -qw net.netfilter.nf_conntrack_tcp_${one}`);
    }
  }

  /** Has its firewall drop the packets of forgotten connections, as NAT does. */
  async dropForgotten(machine: number): Promise<void> {
    await this.#filter(machine, "iif eth0 ct state invalid drop");
  }

  /** Delays what these machines send, and what they receive. */
  async delay(machines: readonly number[], ms: number): Promise<void> {
    for (const machine of machines) {
      const link = this.#machines[machine] as string;
      this.#delays.use(await delayPackets({ link, bridge: this.#bridge, ms }));
    }
  }

  /** Gives a machine another address, as DHCP may. */
  async changeAddress(machine: number): Promise<void> {
    await this.#setAddress(machine, this.#addressOf(machine + 1 + OTHER_ADDRESS));
  }

  /** Gives it its first address back. */
  async restoreAddress(machine: number): Promise<void> {
    await this.#setAddress(machine, this.#addressOf(machine + 1));
  }

  /** Ends all delays, and opens all firewalls. A {@link cut} stays. */
  async mend(): Promise<void> {
    await Promise.all(this.#machines.map(async (_, machine) => {
      await this.run(machine, "nft add table ip test ; delete table ip test");
      await this.run(machine, "ip route flush proto boot");
    }));
    await this.#delays.disposeAsync();
    this.#delays = new AsyncDisposableStack();
  }

  /** Runs a command on a machine, and returns its output. Spaces separate its words. */
  run(machine: number, command: string): Promise<string> {
    return ip(`netns exec ${this.#machines[machine]} ${command}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.lock;
    await this.#delays.disposeAsync();
    for (const name of this.#machines) await ip(`netns del ${name}`);
    await ip(`link del ${this.#bridge}`);
  }

  async #filter(machine: number, rule: string): Promise<void> {
    await this.run(
      machine,
      "nft add table ip test ; " +
        "add chain ip test arrivals { type filter hook input priority 0 ; } ; " +
        `add rule ip test arrivals ${rule}`,
    );
  }

  async #setAddress(machine: number, address: string): Promise<void> {
    await this.run(machine, "ip -4 addr flush dev eth0");
    await this.run(machine, `ip addr add ${address}/24 dev eth0`);
  }

  async #each(
    ones: readonly number[],
    others: readonly number[],
    command: (to: string) => string,
  ): Promise<void> {
    for (const one of ones) {
      for (const other of others) {
        for (const [from, to] of [[one, other], [other, one]] as const) {
          await ip(`-n ${this.#machines[from]} ${command(this.#addressOf(to + 1))}`);
        }
      }
    }
  }

  #addressOf(number: number): string {
    return `${this.#subnet}.${number}`;
  }
}

/** Tells whether this computer allows a network for a test. */
export async function hasTestNetwork(options?: NetworkOptions): Promise<boolean> {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0) return false;
  try {
    await using network = await TestNetwork.create(options);
    await network.add();
    return true;
  } catch {
    return false;
  }
}

/** Returns the number of a free subnet, which the bridge's name reserves. */
async function addBridge(): Promise<number> {
  for (let tried = 0;; tried++) {
    const subnet = 1 + (Deno.pid + tried) % SUBNETS;
    try {
      // Without a hardware address of its own, a bridge takes another whenever its links change.
      const hardware = `02:00:00:00:01:${subnet.toString(16)}`;
      await ip(`link add ${bridgeOf(subnet)} address ${hardware} type bridge`);
      return subnet;
    } catch (error) {
      if (tried === SUBNETS || !String(error).includes("File exists")) throw error;
    }
  }
}

function ruleOf(breakage: Breakage): string {
  switch (breakage.kind) {
    case "silent":
      return "drop";
    case "refusing":
      return "ip protocol tcp reject with tcp reset";
    case "small-only":
      return "ip length > 1400 drop";
    case "lossy":
      return `numgen random mod 100 < ${breakage.percent} drop`;
  }
}

function bridgeOf(subnet: number): string {
  return `orrery${subnet}`;
}

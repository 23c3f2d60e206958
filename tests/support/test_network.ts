/**
 * TestNetwork: a network for one test, in which machines can be disconnected from each other.
 *
 * Each machine is a network namespace on one bridge of this computer. Two of them are disconnected by giving each a
 * wrong hardware address of the other: packets are lost without an error. Needs Linux, root and `ip` (iproute2); {@link
 * hasTestNetwork} tells whether they are there. Firewall rules also need `nft` (nftables).
 * @module
 */
import { lockNetwork } from "./network_lock.ts";

/** A machine of the network. */
export interface TestMachine {
  readonly address: string;
  /** Runs a program on it: put this before the program and its arguments. */
  readonly through: readonly string[];
}

export interface NetworkOptions {
  /** True: it may exist beside others of its kind. Only for suites without a browser; see `lockNetwork`. */
  readonly sideBySide?: boolean;
}

const NOBODYS_HARDWARE = "02:00:00:00:00:00";
const SUBNETS = 250;

export class TestNetwork implements AsyncDisposable {
  readonly #machines: string[] = [];
  readonly #bridge: string;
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
    await ip(`-n ${name} link set eth0 up`);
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
    await ip(
      `netns exec ${this.#machines[machine]} nft add table ip test ; ` +
        "add chain ip test arrivals { type filter hook input priority 0 ; } ; " +
        `add rule ip test arrivals ${source} tcp dport ${port} drop`,
    );
  }

  /** Opens its closed ports. */
  async openPorts(machine: number): Promise<void> {
    await ip(`netns exec ${this.#machines[machine]} nft delete table ip test`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.lock;
    for (const name of this.#machines) await ip(`netns del ${name}`);
    await ip(`link del ${this.#bridge}`);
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
      await ip(`link add ${bridgeOf(subnet)} type bridge`);
      return subnet;
    } catch (error) {
      if (tried === SUBNETS || !String(error).includes("File exists")) throw error;
    }
  }
}

function bridgeOf(subnet: number): string {
  return `orrery${subnet}`;
}

async function ip(command: string): Promise<void> {
  const { success, stderr } = await new Deno.Command("ip", {
    args: command.split(" "),
    stdin: "null",
    stdout: "null",
    stderr: "piped",
  }).output();
  if (!success) throw new Error(`ip ${command}: ${new TextDecoder().decode(stderr).trim()}`);
}

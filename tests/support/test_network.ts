/**
 * TestNetwork: a network for one test, in which machines can be disconnected from each other.
 *
 * Each machine is a network namespace on one bridge of this computer. Two of them are disconnected by giving each a
 * wrong hardware address of the other: packets are lost without an error. Needs Linux, root and `ip` (iproute2); {@link
 * hasTestNetwork} tells whether they are there.
 * @module
 */
import { lockNetwork } from "./network_lock.ts";

/** A machine of the network. */
export interface TestMachine {
  readonly address: string;
  /** Runs a program on it: put this before the program and its arguments. */
  readonly through: readonly string[];
}

const NOBODYS_HARDWARE = "02:00:00:00:00:00";
const SUBNETS = 250;

export class TestNetwork implements AsyncDisposable {
  readonly #machines: string[] = [];
  /** Short, because names of network interfaces have at most 15 characters. */
  readonly #name = `or${Deno.pid}`;
  readonly #subnet = `10.213.${1 + Deno.pid % SUBNETS}`;

  private constructor(private readonly lock: Deno.FsFile) {}

  /** The address of this computer for the machines. */
  get gateway(): string {
    return `${this.#subnet}.254`;
  }

  /** Creates one. Rejects when this computer can't. */
  static async create(): Promise<TestNetwork> {
    using undo = new DisposableStack();
    const network = new TestNetwork(undo.use(await lockNetwork("change")));
    await ip(`link add ${network.#name} type bridge`);
    await ip(`addr add ${network.gateway}/24 dev ${network.#name}`);
    await ip(`link set ${network.#name} up`);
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
    await ip(`link set ${name} master ${this.#name} up`);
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

  async [Symbol.asyncDispose](): Promise<void> {
    using _ = this.lock;
    for (const name of this.#machines) await ip(`netns del ${name}`);
    await ip(`link del ${this.#name}`);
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
export async function hasTestNetwork(): Promise<boolean> {
  if (Deno.build.os !== "linux" || Deno.uid() !== 0) return false;
  try {
    await using network = await TestNetwork.create();
    await network.add();
    return true;
  } catch {
    return false;
  }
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

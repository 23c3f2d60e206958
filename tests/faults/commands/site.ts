/**
 * Site: a node on a virtual clock, whose store can fail, and which can be killed between any two calls of the store.
 * @module
 */
import type { AnyJob } from "../../../handler/define.ts";
import type { makeWorld, TestWorld } from "../../../node/test_node/test_node.ts";
import type { InstanceId } from "../../../runtime/ids.ts";
import { faultyStore } from "../../../runtime/store/faulty_store.ts";
import { MemoryStore } from "../../../runtime/store/memory.ts";
import type { Random } from "../../../sim/world/random.ts";
import { StoreFaults } from "../../../sim/world/store_faults.ts";
import { eventLoopTurn } from "../../../sim/world/virtual_time.ts";
import { StreamReader } from "../../support/stream_reader.ts";

export type Json = Record<string, unknown>;
export const FAULTS = ["flaky", "slow", "outage", "full", "kill", "kill"] as const;
export type Fault = typeof FAULTS[number];
export const SLOTS = 4;

export interface SiteOptions {
  readonly makeWorld: typeof makeWorld;
  /** Chooses the store's delays and faults. Without it, the store answers at once. */
  readonly random?: Random;
}

export class Site {
  /** The errors that the node has logged. */
  readonly errors: string[] = [];
  #world!: TestWorld;
  #boots = 0;
  /** The store's time when the node started, ms. */
  #bootMs = 0;
  readonly #store = new MemoryStore(
    { wallMs: () => this.#bootMs + (this.#world?.clock.monotonicMs() ?? 0) },
    { shards: 1 },
  );
  readonly #faults: StoreFaults | undefined;
  /** The fault that begins after so many further writes. */
  #planned: { readonly fault: Fault; writes: number } | undefined;
  #isDead = false;

  /** `handlersOf` gets a function that tells whether their node still lives. */
  constructor(
    private readonly options: SiteOptions,
    private readonly handlersOf: (isAlive: () => boolean) => AnyJob[],
  ) {
    this.#faults = options.random && new StoreFaults(options.random, 3);
  }

  get nowMs(): number {
    return this.#world?.clock.wallMs() ?? Date.parse("2027-01-01T00:00:00Z");
  }

  async start(): Promise<void> {
    const boot = ++this.#boots;
    const isAlive = () => boot === this.#boots && !this.#isDead;
    this.#isDead = false;
    this.#bootMs += (this.#world?.clock.monotonicMs() ?? 0) + 60_000;
    let world: TestWorld | undefined = undefined;
    const store = faultyStore(this.#store, {
      clock: { after: (ms, fire) => world!.clock.after(ms, fire) },
      decide: ({ op }) => {
        if (world === undefined) return {};
        if (op === "apply" && isAlive()) this.#countWrite();
        return isAlive() ? this.#faults!.fate(op) : { delayMs: 1e12 };
      },
    });
    const startMs = this.nowMs;
    // Each restart may turn this setting on or off.
    const random = this.options.random?.fork(`settings ${boot}`);
    const jobs = { finishStartedFirst: random?.chance(0.5) ?? false };
    this.#world = undefined!;
    this.#world = world = this.options.makeWorld({
      handlers: this.handlersOf(isAlive),
      config: { node: { slots: SLOTS }, jobs },
      ...(this.#faults && { store: store as MemoryStore, boot: `boot${boot}` as InstanceId }),
      startMs,
      holdsJobs: true,
      log: (level, message, fields) => {
        if (level === "error") this.errors.push(`${message} ${JSON.stringify(fields)}`);
      },
    });
    while (!world.system.readiness().ready) await world.clock.tick();
  }

  plan(fault: Fault): void {
    this.#planned = { fault, writes: this.options.random!.int(0, 4) };
  }

  /** Ends the fault, and gives the node the time to repeat whatever was lost. */
  async heal(): Promise<void> {
    await this.pass(3_000);
    this.#planned = undefined;
    this.#faults!.profile = "fair";
    if (this.#isDead) await this.start();
    await this.pass(6_000);
    // A claim of the shard that has arrived late costs the next change a 503. The first request may only be an insert.
    await this.send("PUT /queue/spare", { concurrency: 1_001 });
    await this.send("PUT /queue/spare", { concurrency: this.nowMs % 1_000 + 1 });
    await this.pass(40_000);
  }

  /** A request whose node is killed gets the status 504, as from a load balancer. */
  async send(
    line: string,
    body?: unknown,
  ): Promise<{ status: number; headers?: Headers; body: Json }> {
    const [method, path] = line.split(" ") as [string, string];
    const content = body !== undefined &&
      { body: JSON.stringify(body), headers: { "content-type": "application/json" } };
    const answer = async () => {
      const request = new Request(`http://localhost${path}`, { method, ...content });
      const response = await this.#world.gateway.fetch(request);
      const { status, headers } = response;
      return { status, headers, body: JSON.parse(await response.text() || "{}") };
    };
    return await this.#until(answer()) ?? { status: 504, body: {} };
  }

  /** Resolves with a reader that has read this stream until the node ended it. */
  async readStream(path: string): Promise<StreamReader> {
    const request = new Request(`http://localhost${path}`);
    const reader = new StreamReader(async () => await this.#world.gateway.fetch(request));
    await this.#until(reader.read());
    return reader;
  }

  async pass(ms: number): Promise<void> {
    await this.#until(new Promise<void>((resolve) => this.#world.clock.after(ms, resolve)));
  }

  skip(ms: number): void {
    this.#world.clock.skipTo(this.nowMs + ms);
    this.#world.skipped();
  }

  #countWrite(): void {
    if (this.#planned === undefined || this.#planned.writes-- > 0) return;
    if (this.#planned.fault === "kill") this.#isDead = true;
    else this.#faults!.profile = this.#planned.fault;
  }

  async #until<Value>(promise: Promise<Value>): Promise<Value | undefined> {
    let isOver = false;
    promise.finally(() => isOver = true).catch(() => {});
    for (let turns = 0; !isOver && !this.#isDead; turns++) {
      // Handlers need some turns of the event loop, in which no time should pass.
      const needsTurn = turns < 2 || this.#world.working() > 0 && turns % 4 > 0;
      await (needsTurn ? eventLoopTurn() : this.#world.clock.tick());
    }
    return isOver ? await promise : undefined;
  }
}

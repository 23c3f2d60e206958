/**
 * The nodes of one run of the guarantees test, each with a handlers folder of its own, and the faults that hit them.
 * @module
 */
import { freePort } from "../../../bench/harness/redis.ts";
import { pause } from "../../support/eventually.ts";
import type { NodeProcess } from "../../support/node_process.ts";
import { Workspace } from "../../support/workspace.ts";
import type { Entry } from "./interpreter.ts";
import { type Fault, TEAM_SLOTS } from "./plan.ts";
import { RemoteWorker } from "./remote_worker.ts";
import type { TestStore } from "./stores.ts";

interface SiteNode {
  readonly name: string;
  readonly peer: string;
  lives: number;
  process?: NodeProcess;
  /** The address of its API while a load balancer would use it. */
  url?: string | undefined;
}

const INTERPRETER = new URL("./interpreter.ts", import.meta.url);
const WORKFLOWS = new URL("../../../sim/workflows/interpreter.ts", import.meta.url);
const PERMISSIONS = { read: ["gates"], write: ["record"], env: ["NODE_LIFE"] };

export class Site implements AsyncDisposable {
  /** When each life of a node ended, by its name in the record. */
  readonly deaths = new Map<string, number>();
  /** Every process that was started, by its name in the record. */
  readonly processes = new Map<string, NodeProcess>();
  readonly #nodes: SiteNode[];
  #turn = 0;
  #worker: RemoteWorker | undefined;

  private constructor(
    readonly workspace: Workspace,
    private readonly store: TestStore,
    private readonly source: string | undefined,
  ) {
    this.#nodes = ["a", "b", "c"].slice(0, store.nodes)
      .map((name) => ({ name, peer: `127.0.0.1:${freePort()}`, lives: 0 }));
  }

  /** `source`: the folder of another version of Orrery. */
  static async create(store: TestStore, source: string | undefined): Promise<Site> {
    const config = { namespaces: { team: { slots: TEAM_SLOTS } }, timings: { drainTimeout: "1s" } };
    return new Site(await Workspace.create({ config }), store, source);
  }

  async start(): Promise<void> {
    for (const node of this.#nodes) {
      const folder = this.workspace.path(`handlers-${node.name}`);
      await Deno.mkdir(folder);
      await Deno.copyFile(INTERPRETER, `${folder}/_interpreter.ts`);
      await Deno.copyFile(WORKFLOWS, `${folder}/_workflows.ts`);
      await this.#writeHandler(node, "sandboxed");
      await this.#writeHandler(node, "inline");
      // Released versions have no remote workers.
      if (this.source !== undefined) await this.#writeHandler(node, "remote");
    }
    await Promise.all(this.#nodes.map((node) => this.#launch(node)));
    if (this.source !== undefined) return;
    const { fetch, deaths, workspace } = this;
    this.#worker = new RemoteWorker({ folder: workspace.dir, fetch, deaths });
  }

  /** A `fetch` that sends requests to the nodes in turn, as a load balancer does. */
  readonly fetch: typeof fetch = (input, init) => {
    const urls = this.#nodes.flatMap(({ url }) => url ?? []);
    const url = urls[this.#turn++ % urls.length];
    if (url === undefined) return Promise.reject(new TypeError("no node is up"));
    const { pathname, search } = new URL(input instanceof Request ? input.url : input);
    return fetch(`${url}${pathname}${search}`, init);
  };

  /** What the handlers have recorded so far. */
  async record(): Promise<Entry[]> {
    // The last line may be incomplete.
    const lines = await this.workspace.ledger("record");
    return lines.filter((line) => line.endsWith("}")).map((line) => JSON.parse(line));
  }

  /** Throws if a node has ended by itself. */
  assertAlive(): void {
    for (const { process } of this.#nodes) process?.assertAlive();
  }

  /** Causes the fault, and resolves when it is over. */
  async suffer(fault: Fault): Promise<void> {
    if (fault.kind === "outage") return await this.store.fail(fault, () => this.#writeLargeJob());
    if (fault.kind === "worker") return await this.#worker?.suffer(fault);
    if (fault.kind === "deploy") {
      for (const node of new Set(fault.nodes.map((at) => this.#node(at)))) {
        await pause(500);
        await this.#writeHandler(node, fault.handler);
        if (fault.how === "reload") node.process?.signal("SIGHUP");
        else await this.#restart(node, "SIGTERM", 0);
      }
      return;
    }
    const node = this.#node(fault.node);
    if (fault.kind !== "pause") {
      return await this.#restart(node, fault.kind === "kill" ? "SIGKILL" : "SIGTERM", fault.ms);
    }
    node.process?.signal("SIGSTOP");
    await pause(fault.ms);
    node.process?.signal("SIGCONT");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.workspace[Symbol.asyncDispose]();
    await this.#worker?.[Symbol.asyncDispose]();
  }

  #node(at: number): SiteNode {
    return this.#nodes[at % this.#nodes.length] as SiteNode;
  }

  async #restart(node: SiteNode, signal: Deno.Signal, downMs: number): Promise<void> {
    await node.process?.end(signal);
    this.deaths.set(`${node.name}.${node.lives}`, Date.now());
    node.url = undefined;
    await pause(downMs);
    await this.#launch(node);
  }

  /** Starts the node, and again if it exits because its store is away, as a supervisor would. */
  async #launch(node: SiteNode, triesLeft = 10): Promise<void> {
    const life = `${node.name}.${++node.lives}`;
    const seeds = this.#nodes.map(({ peer }) => peer).join(",");
    const cluster = this.#nodes.length > 1 ? ["--peer", node.peer, "--seeds", seeds] : [];
    const process = this.workspace.launch({
      ...(this.store.url !== undefined && { store: this.store.url }),
      args: ["--id", node.name, "--handlers", `handlers-${node.name}`, ...cluster],
      env: { NODE_LIFE: life },
      source: this.source,
    });
    node.process = process;
    this.processes.set(life, process);
    try {
      await process.ready();
      node.url = process.url;
    } catch (error) {
      this.deaths.set(life, Date.now());
      if (triesLeft === 0 || node.lives === 1) throw error;
      await pause(1_000);
      await this.#launch(node, triesLeft - 1);
    }
  }

  #writeHandler(node: SiteNode, name: string): Promise<void> {
    const how = name === "inline"
      ? `isolation: "inline"`
      : `permissions: ${JSON.stringify(PERMISSIONS)}`;
    return Deno.writeTextFile(
      this.workspace.path(`handlers-${node.name}/${name}.ts`),
      `import { handlerNamed } from "./_interpreter.ts";
import { runWorkflow } from "./_workflows.ts";
export default { ...handlerNamed("${name}", runWorkflow), ${how} };`,
    );
  }

  async #writeLargeJob(): Promise<boolean> {
    const response = await this.fetch("http://orrery/job", {
      method: "POST",
      headers: { "content-type": "application/json", prefer: "return=minimal" },
      body: JSON.stringify({ name: "noop", payload: "x".repeat(200_000) }),
    }).catch(() => undefined);
    await response?.body?.cancel();
    return response?.ok === true;
  }
}

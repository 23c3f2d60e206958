/**
 * Site: three nodes with a cluster key on machines of their own, with a webhook for alerts. The store and the balancer
 * have a machine each, so that faults act on real connections. The workers reach the nodes only through the balancer.
 * Two more machines are free: one behind the balancer, and one that isn't.
 * @module
 */
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { isInstalled, SITE_PROGRAMS } from "../../tools/programs.ts";
import type { Entry } from "../handlers/drill.ts";
import { Client } from "../support/client.ts";
import { type ClusterView, SHARDS } from "../support/cluster_rig.ts";
import { eventually } from "../support/eventually.ts";
import type { NodeProcess } from "../support/node_process.ts";
import { NODE_NAMES } from "../support/test_length.ts";
import { hasTestNetwork, type TestMachine, TestNetwork } from "../support/test_network.ts";
import { Workspace } from "../support/workspace.ts";
import { startBalancer } from "./balancer.ts";
import { startStore, type Store, type StoreName } from "./store.ts";

export const PEER_PORT = 7_400;
export const HTTP_PORT = 8_080;
/** The numbers of the machines. */
export const [A, B, C, NEWCOMER, STRAY, STORE, BALANCER] = [0, 1, 2, 3, 4, 5, 6] as const;
/** For how long the nodes' firewalls remember an idle connection. Real ones do so for minutes. */
export const FORGETS_AFTER_S = 40;
const HOUR_MS = 3_600_000;
const WARNINGS_SHOWN = 12;

/** A firing alert. */
export interface Alert {
  readonly node: string;
  readonly message: string;
  readonly atMs: number;
}

export interface NodeOptions {
  readonly name: string;
  /** It has `--peer none`. */
  readonly alone?: boolean;
  /** It listens on all addresses of its machine, and finds out which one to advertise. */
  readonly anyAddress?: boolean;
}

interface Parts {
  readonly network: TestNetwork;
  readonly machines: readonly TestMachine[];
  readonly store: Store;
  readonly workspace: Workspace;
  /** The balancer's. */
  readonly url: string;
  readonly alerts: Alert[];
  /** See `LaunchOptions`. */
  source: string | undefined;
}

/** Tells whether this computer has the programs and the network that a site needs. */
export async function canHaveSite(): Promise<boolean> {
  return SITE_PROGRAMS.every(({ name }) => isInstalled(name)) &&
    await hasTestNetwork({ sideBySide: true });
}

export class Site implements AsyncDisposable {
  /** The running nodes, by machine. */
  readonly nodes = new Map<number, { readonly name: string; readonly process: NodeProcess }>();
  /** Goes through the balancer. */
  readonly client = new Client(() => this.parts.url);
  readonly #launched: { readonly title: string; readonly process: NodeProcess }[] = [];
  readonly #busy: Deno.ChildProcess[] = [];

  private constructor(readonly parts: Parts, private readonly cleanUp: AsyncDisposableStack) {}

  /** Starts everything, and waits until the cluster is whole. */
  static async start(storeName: StoreName, source?: string): Promise<Site> {
    await using undo = new AsyncDisposableStack();
    const cleanUp = undo.use(new AsyncDisposableStack());
    const network = cleanUp.use(await TestNetwork.create({ sideBySide: true }));
    const machines = await Array.fromAsync({ length: BALANCER + 1 }, () => network.add());
    for (const machine of [A, B, C]) await network.trackConnections(machine, FORGETS_AFTER_S);
    const store = cleanUp.use(await startStore(storeName, machines[STORE] as TestMachine));
    const alerts: Parts["alerts"] = [];
    const at = { hostname: network.gateway, port: 0, onListen() {} };
    const webhook = cleanUp.use(Deno.serve(at, async (request) => {
      const { status, labels, last } = (await request.json()).data;
      const alert = { node: labels.node, message: last.message, atMs: Date.now() };
      if (status === "firing") alerts.push(alert);
      return new Response("ok");
    }));
    const workspace = cleanUp.use(await Workspace.create({ inline: ["drill"] }));
    await writeFiles(workspace, `http://${network.gateway}:${webhook.addr.port}/`);
    const servers = machines.slice(0, STRAY).map(({ address }) => `${address}:${HTTP_PORT}`);
    const balancer = { machine: machines[BALANCER] as TestMachine, servers };
    const { url } = cleanUp.use(await startBalancer(workspace.path("haproxy.cfg"), balancer));
    const site = new Site({ network, machines, store, workspace, url, alerts, source }, cleanUp);
    for (const machine of machines.keys()) site.setClock(machine, "right");
    await Promise.all(NODE_NAMES.map((name, machine) => site.launch(machine, { name })));
    let left: string[] = [];
    await eventually(async () => (left = await site.unwell()).length === 0 || undefined, {
      what: () => `a whole cluster: ${left}`,
      everyMs: 500,
    });
    undo.move();
    return site;
  }

  /** Starts a node, and waits until it listens. That on {@link STRAY} has another key and its own handler code. */
  async launch(
    machine: number,
    { name, alone, anyAddress }: NodeOptions,
  ): Promise<void> {
    const { machines, workspace, store, source } = this.parts;
    const { address: own, through } = machines[machine] as TestMachine;
    const address = anyAddress ? "0.0.0.0" : own;
    const process = workspace.launch({
      store: store.url,
      http: false,
      args: [
        ...["--id", name, "--http", `${address}:${HTTP_PORT}`, "--insecure"],
        ...["--peer", alone ? "none" : `${address}:${PEER_PORT}`],
        ...machine === STRAY ? ["--config", "stray.json", "--handlers", "stray"] : [],
      ],
      through: [...through, "env", ...clockVariables(workspace.path(`clock-${machine}`))],
      source,
    });
    this.nodes.set(machine, { name, process });
    this.#launched.push({ title: machine === STRAY ? `stray ${name}` : name, process });
    await eventually(() => {
      process.assertAlive();
      return this.#ask(machine, "/healthz");
    }, { what: `an answer of node ${name}`, everyMs: 250 });
  }

  /** Ends a machine's node with SIGTERM. */
  async stop(machine: number): Promise<void> {
    await this.nodes.get(machine)?.process.end();
    this.nodes.delete(machine);
  }

  /** Cuts a machine off from all others, and kills any node on it, as a power failure does. */
  async vanish(machine: number): Promise<void> {
    const others = [...this.parts.machines.keys()].filter((other) => other !== machine);
    await this.parts.network.break([[machine], others], { kind: "silent" });
    await this.nodes.get(machine)?.process.end("SIGKILL");
    this.nodes.delete(machine);
  }

  /** From now on, so many processes only keep a core busy. */
  async keepBusy(count: number): Promise<void> {
    for (const child of this.#busy.splice(0)) await child[Symbol.asyncDispose]();
    const loop = new Deno.Command("sh", { args: ["-c", "while kill -0 $PPID; do :; done"] });
    this.#busy.push(...Array.from({ length: count }, () => loop.spawn()));
  }

  /** Takes effect within a second. */
  setClock(machine: number, to: "right" | "an hour ahead"): void {
    const file = this.parts.workspace.path(`clock-${machine}`);
    Deno.writeTextFileSync(`${file}.new`, `+${to === "right" ? 0 : HOUR_MS / 1_000}\n`);
    Deno.renameSync(`${file}.new`, file);
  }

  /** The cluster as a machine's node sees it, if it answers. */
  async view(machine: number): Promise<ClusterView | undefined> {
    const answer = await this.#ask<ClusterView>(machine, "/cluster");
    return answer?.status === 200 ? answer.body : undefined;
  }

  /** Empty if each node is ready, sees all alive, and has at least half its share of the shards. */
  async unwell(): Promise<string[]> {
    const found: string[] = [];
    for (const [machine, { name }] of this.nodes) {
      const ready = await this.#ask(machine, "/readyz");
      if (ready?.status !== 200) {
        found.push(`${name} is not ready: ${JSON.stringify(ready?.body)}`);
        continue;
      }
      const { nodes = [], shards = [] } = await this.view(machine) ?? {};
      const alive = nodes.filter(({ state }) => state === "alive").map(({ id }) => id);
      const owned = shards.filter(({ owner }) => owner === name).length;
      if (alive.length !== this.nodes.size) found.push(`${name} sees these alive: ${alive}`);
      if (owned < SHARDS / this.nodes.size / 2) found.push(`${name} has ${owned} shards`);
    }
    return found;
  }

  /** What the handlers have noted since then, in order, by the right clock. */
  async ledger(sinceMs: number): Promise<Entry[]> {
    const lines = await this.parts.workspace.ledger();
    const nowMs = Date.now();
    return lines.filter((line) => line.endsWith("}")).map((line) => JSON.parse(line) as Entry)
      .map((entry) => entry.atMs > nowMs ? { ...entry, atMs: entry.atMs - HOUR_MS } : entry)
      .filter(({ atMs }) => atMs >= sinceMs).sort((one, other) => one.atMs - other.atMs);
  }

  /** The nodes' warnings and errors since the last call: the first of each message, and their number. */
  takeWarnings(): string[] {
    return this.#launched.flatMap(({ title, process }) => {
      const lines = process.lines.splice(0).filter(({ level }) => level !== "info");
      const groups = [...Map.groupBy(lines, ({ message }) => message)].slice(0, WARNINGS_SHOWN);
      return groups.map(([message, same]) => {
        const { "@timestamp": at, error = "", orrery = {} } = same[0] ?? {};
        return `${title} ${at} ${same.length}× ${message} ${error} ${JSON.stringify(orrery)}`;
      });
    });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.cleanUp.disposeAsync();
  }

  #ask<Body>(machine: number, path: string) {
    return new Client(() => `http://${this.parts.machines[machine]?.address}:${HTTP_PORT}`)
      .request<Body>(path).catch(() => undefined);
  }
}

/** Have a process read the offset of its wall clock from `file`. The loader replaces `$LIB`. */
function clockVariables(file: string): string[] {
  return [
    "LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1",
    `FAKETIME_TIMESTAMP_FILE=${file}`,
    "FAKETIME_CACHE_DURATION=1",
    "FAKETIME_DONT_FAKE_MONOTONIC=1",
    "FAKETIME_FORCE_MONOTONIC_FIX=0",
    "NO_FAKE_STAT=1",
  ];
}

/** Only the members have the rule for alerts: a stray can't be relied on to report itself. */
async function writeFiles(workspace: Workspace, url: string): Promise<void> {
  const securityWith = async (secretKeyFile: string) => {
    const text = keyFileText(await newKeyPair());
    await Deno.writeTextFile(workspace.path(secretKeyFile), text, { mode: 0o600 });
    return { curve: { secretKeyFile, allowed: [] } };
  };
  await workspace.configure({ security: await securityWith("stray.key") });
  await Deno.rename(workspace.path("cluster.json"), workspace.path("stray.json"));
  await workspace.configure({
    security: await securityWith("cluster.key"),
    executors: { http: { allowPrivate: true } },
    alerts: {
      channels: { ops: { type: "webhook", url, allowPrivate: true } },
      rules: [{ on: ["node.lost"], channels: ["ops"], throttle: "1s" }],
    },
  });
  const code = await Deno.readTextFile(workspace.path("handlers/drill.ts"));
  await Deno.mkdir(workspace.path("stray"));
  await Deno.writeTextFile(workspace.path("stray/drill.ts"), code.replace('"member"', '"stray"'));
}

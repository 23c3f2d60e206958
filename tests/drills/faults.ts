/**
 * Faults: the ways in which a site can half work.
 * @module
 */
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import { pause } from "../support/eventually.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";
import type { Breakage } from "../support/test_network.ts";
import type { Diagnosis } from "./judge.ts";
import { checkSlowAnswer, checkWorkersGone, loseWorkers } from "./idle_connections.ts";
import { endSessions, loseTail } from "./lost_tail.ts";
import {
  A,
  type Alert,
  B,
  BALANCER,
  C,
  NEWCOMER,
  type NodeOptions,
  PEER_PORT,
  type Site,
  STORE,
  STRAY,
} from "./site.ts";

/** After a fault, the network is mended, and a node on {@link NEWCOMER} is stopped. */
export interface Fault extends Diagnosis {
  /** A further member, which joins before it. */
  readonly fourth?: NodeOptions;
  /** Some packets still pass, so it may take longer to find. */
  readonly partial?: boolean;
  /** Jobs only have to go on, at any pace. */
  readonly slows?: boolean;
  /** No node may be excluded, and no job repeated. */
  readonly harmless?: boolean;
  /** A node loses the store, so the jobs that run on it hear of no cancellation. */
  readonly strands?: boolean;
  /** Waits for the moment at which it begins. */
  readonly prepare?: (site: Site) => Promise<void>;
  readonly begin?: (site: Site) => unknown;
  /** It lasts at least until this is done. It may return a line for each rule that is broken. */
  readonly meanwhile?: (site: Site) => Promise<string[] | void>;
  /** Returns a line for each thing that must happen during the fault, and hasn't yet. */
  readonly check?: (site: Site, alerts: readonly Alert[]) => Promise<string[]>;
  readonly end?: (site: Site) => unknown;
}

/** The ways in which a link can half work, and how an alert names them. */
const MTU = { breakage: { kind: "small-only" }, words: "only small" } as const;
const LOSS = { breakage: { kind: "lossy", percent: 10 }, words: "packet loss" } as const;
const REFUSING: Breakage = { kind: "refusing" };
/** The links of the node on {@link A}, and how an alert names them. */
const TO_PEERS = { others: [B, C], words: "and [bc] |to other nodes" };
const TO_STORE = { others: [STORE], words: "the store" };
const TO_WORKERS = { others: [BALANCER], words: "workers|load balancer" };
/** What all nodes share is no reason to exclude one. */
const SHARED = { harmless: true, partial: true };
/** Between the things that happen during a fault, ms. */
const CALM_MS = LONG ? 12_000 : 2_000;

export const FAULTS = {
  "none": {},
  "one-link": { named: [["a"], ["b"]], ...cut([A], [B]) },
  "one-way": {
    named: [["a"], ["c"]],
    begin: ({ parts }) => parts.network.closePort(A, { port: PEER_PORT, from: C }),
  },
  "closed-port": {
    named: [["closed"]],
    async begin(site) {
      await site.parts.network.closePort(NEWCOMER, { port: PEER_PORT });
      await site.launch(NEWCOMER, { name: "closed" });
    },
    meanwhile: (site) => restart(site, B),
  },
  "one-node": { named: [["a"]], ...cut([A], [B, C]) },
  "stray-key": stray({ name: "a" }, A),
  "stray-alone": stray({ name: "laptop", alone: true }, C),
  "two-halves": {
    named: [["a", "b"], ["c", "d"]],
    fourth: { name: "d" },
    ...cut([A, B], [C, NEWCOMER]),
  },
  "cut-off": {
    named: [["a"]],
    cause: /is down|the store/,
    strands: true,
    async begin({ parts: { network } }) {
      await network.break([[A], [STORE]], REFUSING);
      await network.break([[A], [B, C]], { kind: "silent" });
    },
  },
  "store-outage": {
    slows: true,
    async meanwhile({ parts: { network } }) {
      await network.break([[A, B, C], [STORE]], REFUSING);
      await pause(20_000);
      await network.mend();
    },
  },
  "slow-store": { slows: true, begin: ({ parts }) => parts.network.delay([STORE], 300) },
  "clock-ahead": {
    named: [["ahead"]],
    async begin(site) {
      site.setClock(NEWCOMER, "an hour ahead");
      await site.launch(NEWCOMER, { name: "ahead" });
    },
    async end(site) {
      await site.stop(NEWCOMER);
      site.setClock(NEWCOMER, "right");
    },
  },
  "clock-jump": {
    named: [["b"]],
    begin: (site) => site.setClock(B, "an hour ahead"),
    end: (site) => site.setClock(B, "right"),
  },
  "mtu-peers": halfBroken(TO_PEERS, MTU),
  // Pings pass on each new connection, so the link seems to work.
  "mtu-one-way": {
    ...halfBroken(TO_PEERS, MTU),
    // Otherwise the balancer sends each worker there now and then, and the node's jobs needn't cross the link.
    async prepare({ parts: { network } }) {
      await network.break([[A], [BALANCER]], REFUSING);
      await pause(CALM_MS);
    },
    begin: ({ parts }) => parts.network.breakOneWay({ from: [A], to: [B, C] }, MTU.breakage),
  },
  "mtu-store": halfBroken(TO_STORE, MTU),
  "mtu-workers": halfBroken(TO_WORKERS, MTU),
  "loss-peers": halfBroken(TO_PEERS, LOSS),
  "loss-store": halfBroken(TO_STORE, LOSS),
  "loss-workers": halfBroken(TO_WORKERS, LOSS),
  "lost-tail": {
    named: [["c"]],
    cause: /is down/,
    strands: true,
    prepare: (site) => loseTail(site, C),
    begin: (site) => site.vanish(C),
    async end(site) {
      if (site.nodes.has(C)) return;
      await endSessions(site, C);
      await site.launch(C, { name: "c" });
    },
  },
  "firewall": {
    harmless: true,
    begin: ({ parts }) => Promise.all([A, B, C].map((one) => parts.network.dropForgotten(one))),
    meanwhile: checkSlowAnswer,
  },
  "vanished-workers": { harmless: true, prepare: loseWorkers, check: checkWorkersGone },
  "new-address": {
    fourth: { name: "moved", anyAddress: true },
    strands: true,
    begin: ({ parts }) => parts.network.changeAddress(NEWCOMER),
    check: checkMoved,
    async end(site) {
      await site.stop(NEWCOMER);
      await site.parts.network.restoreAddress(NEWCOMER);
    },
  },
  "loss-everywhere": {
    ...SHARED,
    async begin({ parts: { network } }) {
      const machines = [A, B, C, STORE, BALANCER];
      for (const [at, one] of [A, B, C].entries()) {
        await network.break([[one], machines.slice(at + 1)], { kind: "lossy", percent: 2 });
      }
    },
  },
  // A packet passes the links of both its ends.
  "delay-everywhere": {
    ...SHARED,
    begin: ({ parts }) => parts.network.delay([A, B, C, STORE, BALANCER], 20),
  },
  "busy-cores": {
    ...SHARED,
    begin: (site) => site.keepBusy(2),
    end: (site) => site.keepBusy(0),
  },
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

/** Cuts, dropped large packets and loss. */
export const LINK_FAULTS: readonly FaultName[] = [
  ...["one-link", "one-node", "cut-off", "lost-tail"] as const,
  ...["mtu-peers", "mtu-one-way", "mtu-store", "mtu-workers"] as const,
  ...["loss-peers", "loss-store", "loss-workers"] as const,
];

function cut(ones: readonly number[], others: readonly number[]): Fault {
  return {
    begin: ({ parts }) => parts.network.cut(ones, others),
    end: ({ parts }) => parts.network.heal(ones, others),
  };
}

function halfBroken(
  link: { readonly others: readonly number[]; readonly words: string },
  way: { readonly breakage: Breakage; readonly words: string },
): Fault {
  return {
    named: [["a"]],
    cause: new RegExp(`(?=.*(${link.words}))(?=.*${way.words})`),
    partial: true,
    strands: link === TO_STORE,
    begin: ({ parts }) => parts.network.break([[A], link.others], way.breakage),
  };
}

/** The node is a member at its new address, or an alert says that it needs a restart. */
async function checkMoved(site: Site, alerts: readonly Alert[]): Promise<string[]> {
  if (alerts.some(({ node, message }) => node === "moved" && /restart/i.test(message))) return [];
  const node = (await site.view(A))?.nodes.find(({ id, state }) =>
    id === "moved" && state === "alive"
  );
  const first = `${site.parts.machines[NEWCOMER]?.address}:`;
  if (node !== undefined && node.shards > 0 && !node.peer?.includes(first)) return [];
  return ["the node hasn't rejoined at its new address, and no alert asked for its restart"];
}

/** The stray sees all members' sessions lapse, and then the shards of one member become free. */
function stray(node: NodeOptions, restarted: number): Fault {
  return {
    named: [[node.name]],
    begin: (site) => site.launch(STRAY, node),
    async meanwhile(site) {
      await pause(CALM_MS);
      for (const machine of [A, B, C]) site.nodes.get(machine)?.process.signal("SIGSTOP");
      await pause(SESSION_TTL_MS + 500);
      for (const machine of [A, B, C]) site.nodes.get(machine)?.process.signal("SIGCONT");
      await restart(site, restarted);
    },
    end: (site) => site.stop(STRAY),
  };
}

async function restart(site: Site, machine: number): Promise<void> {
  await pause(CALM_MS);
  await site.stop(machine);
  await site.launch(machine, { name: NODE_NAMES[machine] as string });
}

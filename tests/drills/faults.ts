/**
 * Faults: the ways in which a site can half work.
 * @module
 */
import { SESSION_TTL_MS } from "../../runtime/limits.ts";
import { pause } from "../support/eventually.ts";
import { LONG, NODE_NAMES } from "../support/test_length.ts";
import { A, B, C, NEWCOMER, PEER_PORT, type Site, STRAY } from "./site.ts";

/** Nodes that a fault has started are stopped after it. */
export interface Fault {
  /** Alerts must name all nodes of one of these sets. */
  readonly named?: readonly (readonly string[])[];
  /** A further member, which joins before it. */
  readonly fourth?: string;
  /** Jobs only have to go on, at any pace. */
  readonly slows?: boolean;
  readonly begin?: (site: Site) => unknown;
  /** It lasts at least until this is done. */
  readonly meanwhile?: (site: Site) => Promise<void>;
  readonly end?: (site: Site) => unknown;
}

/** Between the things that happen during a fault, ms. */
const CALM_MS = LONG ? 12_000 : 2_000;

export const FAULTS = {
  "none": {},
  "one-link": { named: [["a"], ["b"]], ...cut([A], [B]) },
  "one-way": {
    named: [["a"], ["c"]],
    begin: ({ parts }) => parts.network.closePort(A, { port: PEER_PORT, from: C }),
    end: ({ parts }) => parts.network.openPorts(A),
  },
  "closed-port": {
    named: [["closed"]],
    async begin(site) {
      await site.parts.network.closePort(NEWCOMER, { port: PEER_PORT });
      await site.launch(NEWCOMER, { name: "closed" });
    },
    meanwhile: (site) => restart(site, B),
    end: ({ parts }) => parts.network.openPorts(NEWCOMER),
  },
  "one-node": { named: [["a"]], ...cut([A], [B, C]) },
  "stray-key": stray({ name: "a" }, A),
  "stray-alone": stray({ name: "laptop", alone: true }, C),
  "two-halves": { named: [["a", "b"], ["c", "d"]], fourth: "d", ...cut([A, B], [C, NEWCOMER]) },
  "cut-off": {
    named: [["a"]],
    begin({ parts: { store, machines, network } }) {
      store.refuses = (address) => address === machines[A]?.address;
      return network.cut([A], [B, C]);
    },
    end({ parts: { store, network } }) {
      store.refuses = undefined;
      return network.heal([A], [B, C]);
    },
  },
  "store-outage": {
    slows: true,
    async meanwhile({ parts: { store } }) {
      store.refuses = () => true;
      await pause(20_000);
      store.refuses = undefined;
    },
  },
  "slow-store": {
    slows: true,
    begin: ({ parts }) => parts.store.delayMs = 600,
    end: ({ parts }) => parts.store.delayMs = 0,
  },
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
} satisfies Record<string, Fault>;

export type FaultName = keyof typeof FAULTS;

function cut(ones: readonly number[], others: readonly number[]): Fault {
  return {
    begin: ({ parts }) => parts.network.cut(ones, others),
    end: ({ parts }) => parts.network.heal(ones, others),
  };
}

/** The stray sees all members' sessions lapse, and then the shards of one member become free. */
function stray(node: Parameters<Site["launch"]>[1], restarted: number): Fault {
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

/**
 * Flows: stars, in which one job waits for all others, and chains. Two flows run at a time.
 *
 * @module
 */
import { PEER_WORK } from "../program/peer.ts";
import { calls, completing, range, WORK } from "../program/app.ts";
import { type Group, type Row, tenfold } from "../program/row.ts";

const AT_ONCE = 2;

interface Shape {
  /** The jobs that the one at this place waits for, among `n`. */
  parentsOf(at: number, n: number): number[];
  /** The same flow for BullMQ. */
  treeOf(n: number): object;
}

const STAR: Shape = {
  parentsOf: (at, n) => at === n - 1 ? range(at, (parent) => parent) : [],
  treeOf: (n) => ({ ...PEER_WORK, children: range(n - 1, () => PEER_WORK) }),
};

const CHAIN: Shape = {
  parentsOf: (at) => at === 0 ? [] : [at - 1],
  treeOf: (n) => n === 1 ? PEER_WORK : { ...PEER_WORK, children: [CHAIN.treeOf(n - 1)] },
};

const row = (name: string, usual: number, { parentsOf, treeOf }: Shape): Row => ({
  name,
  sizes: tenfold(usual),
  orrery(app, n) {
    const jobs = range(
      n,
      (at) => ({ key: `${at}`, job: WORK, dependsOn: parentsOf(at, n).map(String) }),
    );
    return completing(
      app,
      AT_ONCE * n,
      () => calls(AT_ONCE, AT_ONCE, () => app.client.flows.submit({ jobs })),
    );
  },
  bullmq: (peer, n) =>
    peer.completing(AT_ONCE * n, () => calls(AT_ONCE, AT_ONCE, () => peer.flows.add(treeOf(n)))),
});

export const flows: Group = {
  rows: [row("job of a star of N", 100, STAR), row("job of a chain of N", 20, CHAIN)],
};

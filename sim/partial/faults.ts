/**
 * Faults: begins each partial fault, and ends it.
 * @module
 */
import { smallOnly } from "../../runtime/transport/testing/bad_links.ts";
import { addressOf } from "../node/cluster_node.ts";
import type { Machine } from "../node/machine.ts";
import type { WorkerCluster } from "../workers/worker_cluster.ts";
import { failingCommits } from "../world/store_faults.ts";
import type { PartialFault } from "./plan.ts";

const HOUR_MS = 3_600_000;
/** How long after a fault's beginning members restart or pause, ms. */
const DISTURB_AFTER_MS = 15_000;

export interface Scene {
  readonly cluster: WorkerCluster;
  /** The admitted nodes, in a random order. */
  readonly members: readonly [Machine, Machine, ...Machine[]];
  /** Members restart or pause, for so long: the work may stand still once more. */
  readonly disturbed: (forMs: number) => void;
}

type Heal = () => void;

export const BEGIN: Readonly<Record<PartialFault, (scene: Scene) => Heal>> = {
  "one-link": ({ cluster, members: [one, other] }) => cut(cluster, [one], [other]),
  "one-way": ({ cluster, members: [one, ...others] }) => {
    const deaf = others.slice(0, cluster.random.int(1, others.length));
    return cluster.drop(({ from, to }) => has([one], from) && has(deaf, to));
  },
  "one-node": ({ cluster, members: [one, ...others] }) => cut(cluster, [one], others),
  "two-halves": ({ cluster, members }) => {
    const half = members.length >> 1;
    return cut(cluster, members.slice(0, half), members.slice(half));
  },
  "some-links": ({ cluster, members }) =>
    all(members.map((one) => cut(cluster, [one], [cluster.random.pick(members)]))),
  "flapping-link": ({ cluster, members: [one, other] }) => {
    const { random, time } = cluster;
    const [downMs, upMs] = [random.int(1_000, 6_000), random.int(1_000, 6_000)];
    return cluster.drop(({ from, to }) =>
      time.nowMs % (downMs + upMs) < downMs && has([one, other], from) && has([one, other], to)
    );
  },
  "closed-port": ({ cluster, members: [one] }) => closePort(cluster, one),
  "unreachable-newcomer": (scene) => {
    const stray = scene.cluster.add("x");
    return all([closePort(scene.cluster, stray), visit(scene, [stray])]);
  },
  "single-newcomer": (scene) => {
    const { cluster } = scene;
    return visit(scene, [
      cluster.add("x", { isSingle: true, id: cluster.random.pick(["x", "a"]) }),
    ]);
  },
  "other-key": (scene) => {
    const { cluster, members } = scene;
    const hasSameIds = cluster.random.chance(0.5);
    const strays = ["x", "y", "z"].map((name, at) =>
      cluster.add(name, { key: "staging", id: hasSameIds ? "abc"[at]! : name })
    );
    return all([cut(cluster, strays, members), visit(scene, strays)]);
  },
  "newcomer-clock": (scene) => {
    const stray = scene.cluster.add("x");
    stray.wall.jump(scene.cluster.random.pick([HOUR_MS, -HOUR_MS]));
    return visit(scene, [stray]);
  },
  "member-clock": ({ cluster, members: [one] }) => {
    const byMs = cluster.random.pick([HOUR_MS, -HOUR_MS, 20_000]);
    one.wall.jump(byMs);
    return () => one.wall.jump(-byMs);
  },
  "slow-store": ({ cluster: { storeFaults, random } }) => {
    storeFaults.addedDelayMs = random.pick([200, 600, 600]);
    return () => storeFaults.addedDelayMs = 0;
  },
  "small-only-link": ({ cluster, members: [one, other] }) =>
    narrow(cluster, [one, other], [one, other]),
  "small-only-node": ({ cluster, members: [one, ...others] }) =>
    all([narrow(cluster, [one], others), narrow(cluster, others, [one])]),
  "small-only-inwards": ({ cluster, members: [one, ...others] }) => narrow(cluster, others, [one]),
  "failing-commits": ({ members: [one] }) => {
    one.storeLink = failingCommits;
    return () => one.storeLink = undefined;
  },
};

function has(machines: readonly Machine[], address: string): boolean {
  return machines.some(({ name }) => addressOf(name) === address);
}

function all(heals: readonly Heal[]): Heal {
  return () => heals.forEach((heal) => heal());
}

function cut(cluster: WorkerCluster, ones: readonly Machine[], others: readonly Machine[]): Heal {
  return cluster.drop(({ from, to }) =>
    has(ones, from) && has(others, to) || has(ones, to) && has(others, from)
  );
}

/** Only small messages pass from the senders to the receivers. */
function narrow(
  cluster: WorkerCluster,
  senders: readonly Machine[],
  receivers: readonly Machine[],
): Heal {
  const isLost = smallOnly();
  return cluster.drop((message) =>
    has(senders, message.from) && has(receivers, message.to) && isLost(message)
  );
}

/** The machine can still connect to others, and gets their replies. */
function closePort(cluster: WorkerCluster, machine: Machine): Heal {
  return cluster.drop(({ to, isReply }) => !isReply && has([machine], to));
}

/** Starts nodes that must take no part, not even when one member or all restart or pause. */
function visit({ cluster, members, disturbed }: Scene, strays: readonly Machine[]): Heal {
  const { time, random } = cluster;
  for (const stray of strays) stray.boot();
  time.after(DISTURB_AFTER_MS, () => {
    const how = random.pick(["leave", "crash", "pause"] as const);
    const forMs = random.int(1_000, 8_000);
    disturbed(forMs);
    for (const member of random.chance(0.5) ? members : [members[0]]) member[how](forMs);
  });
  return () => strays.forEach((stray) => stray.crash(HOUR_MS));
}

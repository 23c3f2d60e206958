/**
 * NodeMetrics: metrics of values that a node's parts have anyway: slots, actors in memory, shards, membership.
 * @module
 */
import { ALERT_KINDS } from "../../actors/alert/event.ts";
import type { Attempts } from "../../dispatch/attempts_driver.ts";
import type { Slots } from "../../dispatch/slots.ts";
import type { Cluster } from "../../runtime/cluster/cluster_driver.ts";
import type { MemberView } from "../../runtime/membership/swim_events.ts";
import type { Participation } from "../../runtime/roster/participation_driver.ts";
import type { NodeSystem } from "../../runtime/system/node_system.ts";
import { type Metric, numberMetric, type Sample } from "../../runtime/telemetry/meters.ts";
import type { NodeAlerts } from "../alerts.ts";

export interface ReadParts {
  readonly system: Pick<NodeSystem, "load" | "tally" | "readiness" | "owned" | "deadLetters"> & {
    readonly participation: Pick<Participation, "skewMs" | "excludedCount">;
  };
  readonly slots: Pick<Slots, "total" | "running" | "taken">;
  readonly attempts: Pick<Attempts, "unacknowledged" | "laneOf">;
  readonly alerts: Pick<NodeAlerts, "raised">;
  /** Undefined: the node is alone. */
  readonly cluster: Pick<Cluster, "members" | "counts" | "fences"> | undefined;
  /** Shards of the cluster. */
  readonly shards: number;
}

const MEMBER_STATES: readonly MemberView["state"][] = [
  "alive",
  "suspect",
  "draining",
  "left",
  "dead",
];

export function nodeMetrics(parts: ReadParts): Metric[] {
  const { cluster } = parts;
  return [
    ...workMetrics(parts),
    ...shardMetrics(parts),
    ...rosterMetrics(parts),
    alertMetric(parts),
    ...cluster === undefined ? [] : memberMetrics(cluster),
  ];
}

function workMetrics({ system, slots, attempts }: ReadParts): Metric[] {
  const gauge = gaugeOf;
  return [
    gauge("orrery_ready", "1 while the node is ready.", () => +system.readiness().ready),
    gauge(
      "orrery_draining",
      "1 while the node is draining.",
      () => +system.readiness().reasons.includes("draining"),
    ),
    gauge("orrery_slots", "Attempts that can run at once on this node.", () => slots.total),
    gauge("orrery_slots_running", "Running attempts.", () => slots.running),
    gauge(
      "orrery_slots_reserved",
      "Slots reserved for jobs that are being started.",
      () => slots.taken - slots.running,
    ),
    gauge(
      "orrery_ends_untold",
      "Attempts that have ended but whose jobs have not recorded it yet.",
      () => attempts.unacknowledged,
    ),
    gauge("orrery_actors", "Actors loaded in memory.", () => system.load().actors),
    gauge(
      "orrery_wakeups_held",
      "Timers due within the next minute that are loaded in memory.",
      () => system.load().window,
    ),
    gauge(
      "orrery_writes_pending",
      "Writes waiting to be committed.",
      () => system.load().writesPending,
    ),
    counterOf(
      "orrery_actors_swept_total",
      "Actors that this node deleted after their retention.",
      () => system.tally().swept,
    ),
    counterOf(
      "orrery_dead_letters_total",
      "Internal messages that could not be delivered.",
      () => system.deadLetters.total,
    ),
  ];
}

function shardMetrics({ system, cluster, shards }: ReadParts): Metric[] {
  const moves = () => system.tally().moves;
  const ownerless = () => {
    if (cluster === undefined) return shards - system.owned().length;
    return shards - cluster.fences().filter(({ owner }) => owner !== null).length;
  };
  return [
    gaugeOf("orrery_shards", "Total shards in the cluster.", () => shards),
    gaugeOf("orrery_shards_owned", "Shards that this node owns.", () => system.owned().length),
    gaugeOf(
      "orrery_shards_missing",
      "Shards that this node should own but does not.",
      () => system.tally().shardsMissing,
    ),
    gaugeOf(
      "orrery_shards_ownerless",
      "Shards without an owner, as of the last second.",
      ownerless,
    ),
    counterOf(
      "orrery_shards_gained_total",
      "Shards that this node acquired.",
      () => moves().gained,
    ),
    counterOf(
      "orrery_shard_takeovers_total",
      "Shards that this node took over from owners that died or left without a handover.",
      () => moves().taken,
    ),
    counterOf(
      "orrery_shards_lost_total",
      "Shards that this node no longer owns, for any reason.",
      () => moves().lost,
    ),
    counterOf(
      "orrery_shard_handoffs_total",
      "Shards that this node handed over voluntarily.",
      () => moves().released,
    ),
  ];
}

function rosterMetrics({ system: { participation } }: ReadParts): Metric[] {
  return [
    gaugeOf(
      "orrery_nodes_excluded",
      "Processes on the store that take no part, including this one.",
      () => participation.excludedCount,
    ),
    gaugeOf(
      "orrery_clock_skew_seconds",
      "How far this node's clock is ahead of the store's.",
      () => Math.round(participation.skewMs) / 1_000,
    ),
  ];
}

function alertMetric({ alerts }: ReadParts): Metric {
  return {
    kind: "counter",
    name: "orrery_alerts_raised_total",
    help: "Alert events that this node handled.",
    read: () =>
      ALERT_KINDS.map((kind) => ({ labels: { kind }, value: alerts.raised.get(kind) ?? 0 })),
  };
}

function memberMetrics(cluster: Pick<Cluster, "members" | "counts">): Metric[] {
  const counts = () => cluster.counts;
  return [
    {
      kind: "gauge",
      name: "orrery_members",
      help: "Nodes of the cluster by state, as this node sees them, including itself.",
      read: () => memberSamples(cluster.members()),
    },
    counterOf("orrery_probes_total", "Health probes sent to other nodes.", () => counts().probes),
    counterOf(
      "orrery_probes_failed_total",
      "Health probes that timed out.",
      () => counts().probesFailed,
    ),
    counterOf(
      "orrery_suspicions_refuted_total",
      "Times that other nodes wrongly suspected this node of being down.",
      () => counts().refuted,
    ),
    counterOf(
      "orrery_stalls_total",
      "Times that this node detected a long pause of its own process.",
      () => counts().stalls,
    ),
    {
      kind: "counter",
      name: "orrery_gossip_dropped_total",
      help: "Membership messages that were discarded.",
      read: () => {
        const { misdirected, undecodable, refused } = counts();
        return Object.entries({ misdirected, undecodable, refused })
          .map(([reason, value]) => ({ labels: { reason }, value }));
      },
    },
  ];
}

function memberSamples(members: readonly MemberView[]): Sample[] {
  return MEMBER_STATES.map((state) => ({
    labels: { state },
    value: members.filter((member) => member.state === state).length,
  }));
}

function gaugeOf(name: string, help: string, read: () => number): Metric {
  return numberMetric("gauge", { name, help, read });
}

function counterOf(name: string, help: string, read: () => number): Metric {
  return numberMetric("counter", { name, help, read });
}

/**
 * Notifications of a node: alerts, webhooks, history, and the event feed of clients.
 * @module
 */
import { HistoryDriver } from "../actors/history/history_driver.ts";
import { Keyring } from "../runtime/secrets/keyring_driver.ts";
import { OPEN_GATE } from "../services/versions/version_gate.ts";
import type { Config } from "../config/schema.ts";
import { BufferedFeed, type WritableJobFeed } from "../services/events/buffered_feed.ts";
import { ClusterFeed } from "../services/events/cluster_feed_driver.ts";
import { Encryption } from "../services/secrets/encryption.ts";
import type { Clock } from "../runtime/clock.ts";
import type { InstanceId } from "../runtime/ids.ts";
import type { Store } from "../runtime/store/port.ts";
import { NodeAlerts, type NodeAlertsOptions } from "./alerts.ts";
import type { NodeCluster } from "./cluster.ts";
import { NodeWebhooks } from "./webhooks.ts";

/** Alerts and webhooks as configured, and the history. */
export function notificationsOf(
  { config, ...parts }:
    & { readonly config: Config; readonly store: Store }
    & Omit<
      NodeAlertsOptions,
      "rules" | "channels" | "node" | "publicUrl" | "allowPrivate" | "egress" | "sealing"
    >,
): {
  readonly watch: NodeAlerts;
  readonly webhooks: NodeWebhooks;
  readonly history: HistoryDriver;
} {
  const { clock, system } = parts;
  const { id: node, hosts: { publicUrl } } = config.node;
  const { egress, webhooks: { allowPrivate } } = config;
  const { encryption } = config.security;
  const sealing = new Encryption({
    clock,
    system,
    store: parts.store,
    log: parts.log,
    keyring: new Keyring(encryption?.source ?? null),
    mode: encryption === null ? "none" : encryption.decrypt ? "decrypt" : "encrypt",
    versions: parts.cluster?.versions ?? OPEN_GATE,
  });
  const watch = new NodeAlerts({
    ...config.alerts,
    ...parts,
    node,
    publicUrl,
    allowPrivate,
    egress,
    sealing,
  });
  return {
    watch,
    history: new HistoryDriver(parts),
    webhooks: new NodeWebhooks({
      settings: config.webhooks,
      egress,
      sealing,
      clock,
      report: (event, context) => watch.report([event], context),
      system,
      alone: parts.cluster === undefined,
    }),
  };
}

/** A node that is alone gets no events from others. */
export function feedOf(
  { clock, boot, others }: {
    readonly clock: Clock;
    readonly boot: InstanceId;
    readonly others: NodeCluster | undefined;
  },
): WritableJobFeed {
  if (others === undefined) return new BufferedFeed({ boot });
  return new ClusterFeed({ clock, instance: boot, peers: others.peers });
}

/**
 * Notifications of a node: alerts and webhooks.
 * @module
 */
import { Keyring } from "../runtime/secrets/keyring_driver.ts";
import type { Config } from "../config/schema.ts";
import { Encryption } from "../services/secrets/encryption.ts";
import { NodeAlerts, type NodeAlertsOptions } from "./alerts.ts";
import { NodeWebhooks } from "./webhooks.ts";

/** Adds alerts and webhooks to `host`, as configured. */
export function notificationsOf(
  config: Config,
  parts: Pick<NodeAlertsOptions, "host" | "cluster" | "beginTrace" | "queues">,
): { readonly alerts: NodeAlerts; readonly webhooks: NodeWebhooks } {
  const { host } = parts;
  const { clock, system, store, log } = host;
  const { id: node, hosts: { publicUrl } } = config.node;
  const { egress, webhooks: { allowPrivate } } = config;
  const { encryption } = config.security;
  const sealing = new Encryption({
    clock,
    system,
    store,
    log,
    keyring: new Keyring(encryption?.source ?? null),
    mode: encryption === null ? "none" : encryption.decrypt ? "decrypt" : "encrypt",
  });
  const alerts = new NodeAlerts({
    ...config.alerts,
    ...parts,
    node,
    publicUrl,
    allowPrivate,
    egress,
    sealing,
  });
  const webhooks = new NodeWebhooks({
    host,
    settings: config.webhooks,
    egress,
    sealing,
    report: (event, context) => alerts.report([event], context),
  });
  return { alerts, webhooks };
}

/**
 * StoredChannel: a channel that was set through the API.
 *
 * Invariant: alert.AS2. It holds its secrets itself, and has no way to name a file or a variable of the node. Whether it
 * may reach private addresses is for the node's configuration to say.
 * @module
 */
import type { AlertChannel } from "../channel.ts";

/** As it is stored. */
export interface StoredChannel {
  readonly name: string;
  readonly type: AlertChannel["type"];
  readonly url: string;
  /** The routing key, password, signing secret or token. */
  readonly secret: string | null;
  /** Of mail. */
  readonly from?: string | undefined;
  readonly to?: readonly string[] | undefined;
  /** Absent: if it has a password. */
  readonly requireTls?: boolean | undefined;
}

/** The channel as deliveries take it (alert.AS2). */
export function channelOfStored(stored: StoredChannel, allowPrivate: boolean): AlertChannel {
  const { type, from = "", to = [], requireTls = stored.secret !== null } = stored;
  const base = { url: { kind: "plain", url: stored.url }, allowPrivate } as const;
  const given = { kind: "given", text: stored.secret ?? "" } as const;
  const secret = stored.secret === null ? null : given;
  switch (type) {
    case "slack":
      return { type, ...base };
    case "pagerduty":
      return { type, ...base, routingKey: given };
    case "email":
      return { type, ...base, from, to, requireTls, password: secret };
    case "webhook":
      return { type, ...base, secret };
    case "alertmanager":
      return { type, ...base, token: secret };
  }
}

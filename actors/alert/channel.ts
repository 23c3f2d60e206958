/**
 * Channel: where alerts go, as configured: settings without secrets, and where each secret is to be had.
 *
 * Not here: reading the configuration (config/alerts/), what is sent (channels/), sending (delivery/).
 * @module
 */
import type { AddressSource, ChannelSecret } from "../../runtime/secrets/source.ts";

interface Shared {
  readonly url: AddressSource;
  /** Lets it reach private, loopback and link-local addresses. */
  readonly allowPrivate: boolean;
  /** PEM: authorities that are believed about its certificate; absent: those that everybody believes. */
  readonly caFile?: string;
}

/** An incoming webhook of Slack: its address is its secret. */
export interface SlackChannel extends Shared {
  readonly type: "slack";
}

/** PagerDuty, Events API v2; below the routing key there may be those before it. */
export interface PagerDutyChannel extends Shared {
  readonly type: "pagerduty";
  readonly routingKey: ChannelSecret;
}

/** Mail over SMTP: `smtp://` (STARTTLS where it is offered) or `smtps://`, a user in the address. */
export interface EmailChannel extends Shared {
  readonly type: "email";
  readonly from: string;
  readonly to: readonly string[];
  readonly password: ChannelSecret | null;
  /** Refuses to send over a connection that is not encrypted. */
  readonly requireTls: boolean;
}

/** Any receiver of CloudEvents; signed as Standard Webhooks say, where there is a secret. */
export interface WebhookChannel extends Shared {
  readonly type: "webhook";
  readonly secret: ChannelSecret | null;
}

/** Prometheus' Alertmanager, API v2; the address is that of its start page, or several with white space between. */
export interface AlertmanagerChannel extends Shared {
  readonly type: "alertmanager";
  /** A bearer token. */
  readonly token: ChannelSecret | null;
}

/** A channel. */
export type AlertChannel =
  | SlackChannel
  | PagerDutyChannel
  | EmailChannel
  | WebhookChannel
  | AlertmanagerChannel;

/** The secret that a channel has beside its address. */
export function secretOfChannel(channel: AlertChannel): ChannelSecret | null {
  switch (channel.type) {
    case "slack":
      return null;
    case "pagerduty":
      return channel.routingKey;
    case "email":
      return channel.password;
    case "webhook":
      return channel.secret;
    case "alertmanager":
      return channel.token;
  }
}

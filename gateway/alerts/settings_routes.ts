/**
 * Rules and channels: `GET /alerts/rules|channels`, `PUT` and `DELETE /alerts/rules|channels/{name}`.
 * @module
 */
import {
  channelsExposingPasswords,
  EXPOSED_PASSWORD,
} from "../../actors/alert/delivery/exposed_passwords_driver.ts";
import { channelOfStored } from "../../actors/alert/settings/stored_channel.ts";
import { ruleWarnings } from "../../config/alerts/rule_warnings.ts";
import { rule } from "../../config/alerts/rules.ts";
import { z } from "../../deps.ts";
import { SECRET_STORE } from "../../runtime/secrets/secrets_driver.ts";
import type { AlertService } from "../../services/alerts/alert_service.ts";
import type { AlertSettingsService } from "../../services/alerts/settings_service.ts";
import { invalid } from "../http/problem.ts";
import { unmetProblem } from "../http/refusals.ts";
import { type Route, route } from "../http/route.ts";
import { privateAddressWarnings, type WebhookRules } from "../webhooks/webhook_request.ts";
import {
  channelResponseSchema,
  channelSchema,
  channelToStore,
  channelView,
} from "./channel_request.ts";
import { ruleResponseSchema, ruleView } from "./rule_view.ts";

const READ = { scope: "read", over: "cluster", or: "alerts" } as const;
/** As for webhooks: whoever sets these decides where the errors of all teams are sent. */
const ADMIN = { scope: "admin", over: "cluster" } as const;

const NAME_RULE =
  "must be 1 to 100 characters from A-Z a-z 0-9 . _ - and start with a letter or digit";
const params = z.strictObject({
  // Incidents keep their channels in plain objects, by name.
  name: z.string().regex(/^[A-Za-z0-9][\w.-]{0,99}$/, NAME_RULE).refine(
    (name) => !(name in {}),
    "is reserved",
  ),
});

/** The body of `PUT /alerts/rules/{name}`: a rule as in the configuration file. */
const ruleSchema = rule.meta({ id: "AlertRuleRequest" });

/** The routes; they go before `/alerts/{id}`. */
export function alertSettingsRoutes(alerts: AlertService, rules: WebhookRules): Route[] {
  return [...ruleRoutes(alerts.settings), ...channelRoutes(alerts, rules)];
}

function ruleRoutes(settings: AlertSettingsService): Route[] {
  const list = z.strictObject({ rules: z.array(ruleResponseSchema) });
  return [
    route({
      method: "GET",
      path: "/alerts/rules",
      access: READ,
      id: "listAlertRules",
      tag: "alerts",
      summary: "List alert rules, including those from the configuration file",
      responses: { 200: { description: "All rules", schema: list } },
      handle: async () => {
        await settings.read();
        const rules = settings.rules().map((one) => ({
          ...ruleView(one),
          source: sourceOf(settings.isInFile("rule", one.name)),
        }));
        return { rules };
      },
    }),
    route({
      method: "PUT",
      path: "/alerts/rules/{name}",
      access: ADMIN,
      id: "putAlertRule",
      tag: "alerts",
      summary: "Create or replace an alert rule",
      params,
      body: { schema: ruleSchema },
      responses: { 200: { description: "The rule", schema: ruleResponseSchema } },
      handle: async ({ params: { name }, body }) => {
        if ((body.name ?? name) !== name) {
          return invalid([{ path: "name", message: "must match the name in the path" }]);
        }
        const outcome = await settings.putRule({ ...body, name });
        if (outcome.kind !== "done") return unmetProblem(outcome, "rule", name);
        const warnings = ruleWarnings(body);
        return {
          ...ruleView({ ...body, name }),
          source: sourceOf(false),
          ...warnings.length > 0 && { warnings },
        };
      },
    }),
    deleteRoute(settings, "rule"),
  ];
}

function channelRoutes(alerts: AlertService, rules: WebhookRules): Route[] {
  const { settings } = alerts;
  const list = z.strictObject({ channels: z.array(channelResponseSchema) });
  return [
    route({
      method: "GET",
      path: "/alerts/channels",
      access: READ,
      id: "listAlertChannels",
      tag: "alerts",
      summary: "List alert channels, without their secrets",
      responses: { 200: { description: "All channels", schema: list } },
      handle: async () => {
        await settings.read();
        const channels = Object.entries(settings.channels()).map(async ([name, one]) => ({
          name,
          ...channelView(one, await alerts.lastError(name)),
          source: sourceOf(settings.isInFile("channel", name)),
        }));
        return { channels: await Promise.all(channels) };
      },
    }),
    route({
      method: "PUT",
      path: "/alerts/channels/{name}",
      access: ADMIN,
      id: "putAlertChannel",
      tag: "alerts",
      summary: "Create or change an alert channel",
      params,
      body: { schema: channelSchema },
      responses: { 200: { description: "The channel", schema: channelResponseSchema } },
      handle: async ({ params: { name }, body }) => {
        await settings.read();
        const before = settings.storedChannel(name);
        const checked = channelToStore(body, { ...rules, name, before });
        if (!checked.ok) return invalid(checked.errors);
        const outcome = await settings.putChannel(checked.value);
        if (outcome.kind !== "done") return unmetProblem(outcome, "channel", name);
        const channel = channelOfStored(checked.value, false);
        const exposed = await channelsExposingPasswords({ [name]: channel }, SECRET_STORE);
        const warnings = [
          ...privateAddressWarnings(checked.value.url.split(/\s+/), rules).warnings ?? [],
          ...exposed.map(() => EXPOSED_PASSWORD),
        ];
        return {
          name,
          ...channelView(channel, await alerts.lastError(name)),
          source: sourceOf(false),
          ...warnings.length > 0 && { warnings },
        };
      },
    }),
    deleteRoute(settings, "channel"),
  ];
}

function deleteRoute(settings: AlertSettingsService, what: "rule" | "channel"): Route {
  return route({
    method: "DELETE",
    path: `/alerts/${what}s/{name}`,
    access: ADMIN,
    id: what === "rule" ? "deleteAlertRule" : "deleteAlertChannel",
    tag: "alerts",
    summary: `Delete an alert ${what}`,
    params,
    responses: {
      200: { description: "Deleted", schema: z.strictObject({ name: z.string() }) },
    },
    handle: async ({ params: { name } }) => {
      const outcome = await settings.remove(what, name);
      return outcome.kind === "done" ? { name } : unmetProblem(outcome, what, name);
    },
  });
}

function sourceOf(isInFile: boolean): "file" | "api" {
  return isInFile ? "file" : "api";
}

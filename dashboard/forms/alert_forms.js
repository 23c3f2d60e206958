/**
 * AlertForms: the dialogs for channels, rules and silences. Each resolves with whether something was changed.
 * @module
 */
import { ApiError, call, get, part, post } from "../api.js";
import { el, findAll, show, toast } from "../parts/dom.js";
import { clock } from "../parts/format.js";
import { stillThere } from "./edits.js";
import {
  checkField,
  choicesField,
  durationField,
  fieldRow,
  folded,
  jsonField,
  listField,
  numberField,
  selectField,
  textField,
} from "./fields.js";
import { formDialog } from "./form.js";
import { nameField } from "./name_field.js";

/** @import * as api from "../api_types.ts" */
/** @import { FieldEvent } from "../parts/dom.js" */

/**
 * Each type of channel: its name, and what it calls its address and its secret.
 * @type {Record<api.AlertChannel["type"], {title: string, url: string, example: string, secret?: string}>}
 */
export const CHANNEL_TYPES = {
  slack: { title: "Slack", url: "Webhook URL", example: "https://hooks.slack.com/services/…" },
  pagerduty: {
    title: "PagerDuty",
    url: "URL (optional)",
    example: "https://events.pagerduty.com/v2/enqueue",
    secret: "Routing key",
  },
  email: {
    title: "Email",
    url: "Mail server",
    example: "smtp://user@mail.example.com:587",
    secret: "Password (optional)",
  },
  webhook: {
    title: "Webhook",
    url: "URL",
    example: "https://example.com/alerts",
    secret: "Signing secret (optional)",
  },
  alertmanager: {
    title: "Alertmanager",
    url: "URLs, separated by spaces",
    example: "https://alertmanager.example.com",
    secret: "Token (optional)",
  },
};
/** @type {api.AlertRule["on"]} */
const USUAL_EVENTS = [
  "job.failed",
  "sla.start",
  "sla.finish",
  "sla.cancel",
  "schedule.missed",
  "schedule.failing",
  "schedule.paused",
  "schedule.blocked",
  "schedule.undeclared",
  "node.lost",
  "store.down",
];
/** @type {api.AlertRule["on"]} */
const EVENTS = [
  ...USUAL_EVENTS,
  "queue.backlog",
  "failure-rate",
  "webhook.paused",
  "shard.quarantined",
  "connection.down",
  "source.backlog",
];

/** @typedef {{channels: readonly api.AlertChannel[], rules: readonly api.AlertRule[]}} Settings */

/**
 * Creates a channel, with a rule for it if that is wanted, or changes `channel`.
 * @param {api.AlertChannel | undefined} channel undefined: a new one
 * @param {() => unknown} tested called when its test has ended
 */
export async function editChannel(channel, tested) {
  const { name, type = "slack" } = channel ?? {};
  /** @param {api.AlertChannel} channel */
  const settingsOf = ({ from, to, requireTls = true }) =>
    type === "email" ? { from, to, requireTls } : {};
  const current = async () => {
    const now = stillThere(name, (await get("/alerts/channels")).channels);
    if (now.type === type) return settingsOf(now);
    throw new Error(`${name} was made a channel of another type while you were editing.`);
  };
  const own = el("div", { class: "form" }, channelFields(type, channel));
  const choices = Object.entries(CHANNEL_TYPES).map(([key, { title }]) => [key, title]);
  /** @param {FieldEvent} event */
  const onchange = ({ target }) => {
    show(own, channelFields(/** @type {api.AlertChannel["type"]} */ (target.value)));
    for (const box of findAll("input", own)) if (box.type === "checkbox") box.checked = true;
  };
  /** The name under which this form may have saved it already. */
  let ownName = name;
  const saved = await formDialog(channel ? `Edit the channel ${name}` : "New channel", {
    fields: [
      !channel &&
      fieldRow(
        nameField("name", { required: true, placeholder: "ops" }),
        selectField("Type", "type", { choices, onchange }),
      ),
      own,
      !channel &&
      checkField("Add a rule", "withRule", {
        hint: "for failed jobs, missed deadlines and lost nodes.",
      }),
      checkField("Send a test", "withTest", { hint: "once it is saved." }),
    ],
    value: channel ? settingsOf(channel) : { type, withRule: true, withTest: true },
    current: channel && current,
    confirm: "Save",
    async submit(_, { name = channel?.name, withRule, withTest, withoutSecret, ...body }) {
      if (name === undefined || name !== ownName) {
        assertFree(name, (await get("/alerts/channels")).channels);
      }
      if (withRule) assertFree(name, (await get("/alerts/rules")).rules);
      const { warnings = [] } = await call("PUT", `/alerts/channels/${part(name)}`, {
        body: { type, ...body, ...(withoutSecret && { secret: null }) },
      }).catch((error) => {
        if (error.mayBeDone) ownName = name;
        throw error;
      });
      ownName = name;
      if (withRule) {
        const rule = { on: USUAL_EVENTS, channels: [name] };
        await call("PUT", `/alerts/rules/${part(name)}`, { body: rule });
      }
      return { name, withTest, warnings };
    },
  });
  if (saved === null) return false;
  toast(`Saved the channel ${saved.name}`);
  for (const warning of saved.warnings) toast(warning, "bad");
  if (saved.withTest) testChannel(saved.name).then(tested);
  return true;
}

/**
 * @param {api.AlertChannel["type"]} type
 * @param {api.AlertChannel} [channel]
 */
function channelFields(type, channel) {
  const { url, example, secret } = CHANNEL_TYPES[type];
  const kept = channel ? "Leave empty to keep the current one." : "It won't be shown again.";
  return [
    textField(url, "url", { placeholder: channel ? `${channel.host}/…` : example, hint: kept }),
    secret &&
    textField(secret, "secret", { type: "password", autocomplete: "new-password", hint: kept }),
    channel?.hasSecret && type !== "pagerduty" && checkField("Remove the secret", "withoutSecret"),
    type === "email" && [
      fieldRow(
        textField("From", "from", { required: true }),
        listField("To", "to", { required: true }),
      ),
      checkField("Require TLS", "requireTls"),
    ],
  ];
}

/**
 * `PUT` would replace it without a word.
 * @param {string | undefined} name
 * @param {readonly {name: string}[]} taken
 */
function assertFree(name, taken) {
  if (name !== undefined && !taken.some((one) => one.name === name)) return;
  throw new ApiError(409, {
    errors: [{ path: "name", message: name ? "is already in use" : "is required" }],
  });
}

/**
 * Sends a test, and says what came of it.
 * @param {string} channel
 */
export async function testChannel(channel) {
  const { delivered, error } = await post("/alerts/test", { channel }).catch((error) => ({
    delivered: false,
    error,
  }));
  if (delivered) toast(`The test was delivered to ${channel}`);
  else toast(`The test did not reach ${channel}: ${error?.message ?? "no answer yet"}`, "bad");
}

/**
 * Creates a rule, or changes `rule`.
 * @param {Settings} settings
 * @param {api.AlertRule} [rule]
 */
export async function editRule({ channels }, rule) {
  const rules = async () => (await get("/alerts/rules")).rules;
  const names = channels.map(({ name }) => name);
  const saved = await formDialog(rule ? `Edit the rule ${rule.name}` : "New rule", {
    fields: [
      !rule && nameField("name", { required: true, placeholder: "billing-failures" }),
      choicesField("Events", "on", { choices: EVENTS, required: true }),
      choicesField("Channels", "channels", { choices: names, required: true }),
      fieldRow(
        listField("Queues", "match.queue", { placeholder: "All" }),
        listField("Handlers", "match.name", { placeholder: "All" }),
        listField("Schedules", "match.schedule", { placeholder: "All" }),
      ),
      el("small", {}, "Separate values with commas; * is a wildcard."),
      moreRuleFields(rule),
    ],
    value: rule ?? { on: ["job.failed"], channels: names.length === 1 ? names : undefined },
    current: rule && (async () => stillThere(rule.name, await rules())),
    confirm: "Save",
    /** @param {api.AlertRuleRequest & Pick<api.AlertRule, "name" | "source" | "warnings">} values */
    async submit({ source: _, warnings: __, ...body }) {
      if (!rule) assertFree(body.name, await rules());
      return await call("PUT", `/alerts/rules/${part(body.name)}`, { body });
    },
  });
  if (saved !== null) toast(`Saved the rule ${saved.name}`);
  for (const warning of saved?.warnings ?? []) toast(warning, "bad");
  return saved !== null;
}

/** @param {api.AlertRule | undefined} rule */
function moreRuleFields(rule) {
  /** @param {string} placeholder @param {string} [hint] */
  const like = (placeholder, hint = "") => ({ placeholder, hint });
  return [
    folded(
      "Thresholds",
      fieldRow(
        numberField("Events needed", "threshold.count", like("1")),
        durationField("Within", "threshold.window", like("5m")),
      ),
      fieldRow(
        numberField("Jobs waiting", "threshold.depth", like("1000", "For queue.backlog.")),
        durationField("Longest wait", "threshold.age", like("Any", "For queue.backlog.")),
      ),
      fieldRow(
        numberField("Failure rate", "threshold.rate", {
          ...like("0.5", "For failure-rate."),
          step: "any",
        }),
        numberField("Minimum jobs", "threshold.minimum", like("10", "For failure-rate.")),
      ),
    ),
    folded(
      "Timing and grouping",
      fieldRow(
        durationField("Wait before notifying", "group", like("500ms")),
        durationField("Repeat after", "throttle", like("15m")),
        durationField("Close if quiet for", "resolveAfter", like("1h")),
      ),
      listField("Only these connections", "match.connection", like("All")),
      listField("Only jobs with these tags", "match.tag", like("All")),
      choicesField("Group incidents by", "groupBy", {
        choices: ["queue", "name", "schedule", "node", "webhook", "connection"],
        hint: rule?.groupBy?.length === 0
          ? "If none is selected: one incident for all events."
          : "If none is selected: the event's default grouping.",
      }),
      jsonField("Quiet hours", "silence", {
        hint: '[{"from": "22:00", "to": "06:00", "timezone": "Europe/Berlin"}]',
      }),
    ),
  ];
}

/**
 * Asks how long something is to be silent; `silence` is the present one.
 * @param {string} title
 * @param {{text: string, silence: api.Alert["silence"], submit: (body: api.AlertSilence) => Promise<unknown>}} options
 */
export async function askSilence(title, { text, silence, submit }) {
  const hint = silence === null
    ? "Such as 30m, 2h or 7d."
    : `Silenced until ${clock(silence.until)}. Enter 0 to end the silence.`;
  const said = await formDialog(title, {
    text,
    fields: [
      durationField("For", "for", { required: true, hint }),
      textField("Why (optional)", "note", { maxlength: 500 }),
    ],
    value: { for: "2h", note: silence?.note },
    confirm: "Silence",
    /** @param {api.AlertSilence} body */
    submit: (body) =>
      submit(body).then(() => body.for === 0 ? "Silence ended" : `Silenced for ${body.for}`),
  });
  if (said !== null) toast(said);
  return said !== null;
}

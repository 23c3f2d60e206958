/**
 * AlertSettings: the cards with the channels and the rules of alerts.
 * @module
 */
import { call, part } from "../api.js";
import { CHANNEL_TYPES, editChannel, editRule, testChannel } from "../forms/alert_forms.js";
import { ask } from "./dialogs.js";
import { act, button, card, el, empty, table } from "./dom.js";
import { clock, LOCAL_ZONE, moment, span } from "./format.js";

/** @import * as api from "../api_types.ts" */
/** @import { Attributes } from "./dom.js" */

const ACTIONS = { label: "Actions", kind: "bare full acts" };
const NAME = { label: "Name", kind: "lead wrap" };
const CHANNEL_COLUMNS = [NAME, { label: "Type" }, { label: "Sends to", kind: "wrap full" }, {
  label: "Rules",
  kind: "wrap",
}, ACTIONS];
const RULE_COLUMNS = [
  NAME,
  ...["Events", "Filter", "Channels"].map((label) => ({ label, kind: "wrap" })),
  ACTIONS,
];

/**
 * Both cards; `load` reads the settings again.
 * @param {import("../forms/alert_forms.js").Settings} settings
 * @param {() => unknown} load
 */
export function settingsCards(settings, load) {
  const { channels, rules } = settings;
  /** @param {"rule" | "channel"} what @param {string} [name] */
  const edit = (what, name) => async () => {
    const saved = what === "rule"
      ? editRule(settings, rules.find((one) => one.name === name))
      : editChannel(channels.find((one) => one.name === name), load);
    return await saved && load();
  };
  /** @param {"rule" | "channel"} what @param {api.AlertRule | api.AlertChannel} one */
  const changes = (what, one) =>
    one.source === "api" && [
      button("Edit…", edit(what, one.name), {
        needs: "admin",
        "aria-label": `Edit the ${what} ${one.name}`,
      }),
      button("Delete…", () => remove(what, one.name, load), {
        kind: "danger",
        needs: "admin",
        "aria-label": `Delete the ${what} ${one.name}`,
      }),
    ];
  const channelRows = channels.map((one) => ({
    cells: [
      nameOf(one),
      CHANNEL_TYPES[one.type].title,
      [one.to?.join(", ") ?? one.host ?? muted("Hidden address"), deliveryError(one)],
      rules.filter((rule) => rule.channels.includes(one.name)).map(({ name }) => name).join(", ") ||
      muted("None: it gets no alerts"),
      [
        button("Test", () => testChannel(one.name).then(load), {
          needs: "write",
          "aria-label": `Test ${one.name}`,
        }),
        changes("channel", one),
      ],
    ],
  }));
  /** @param {string} name */
  const isThere = (name) => channels.some((one) => one.name === name);
  const ruleRows = rules.map((one) => ({
    cells: [
      nameOf(one),
      one.on.map((kind) => el("span", { class: "tag" }, kind)),
      conditionsOf(one) || muted("–"),
      one.channels.map((name) => isThere(name) ? name : `${name} (missing)`).join(", "),
      changes("rule", one),
    ],
  }));
  /** @param {"rule" | "channel"} what @param {Attributes} more */
  const add = (what, more) => ({
    aside: button(`New ${what}…`, edit(what), { needs: "admin", ...more }),
  });
  return [
    card(
      "Channels",
      add("channel", { kind: channels.length === 0 ? "primary" : "" }),
      channels.length === 0
        ? empty("No channels yet", "Add Slack, PagerDuty, email, a webhook or Alertmanager.")
        : table("Channels", CHANNEL_COLUMNS, channelRows),
    ),
    card(
      "Rules",
      add("rule", { disabled: channels.length === 0 }),
      rules.length === 0
        ? empty("No rules", "A rule says which events go to which channels.")
        : table("Rules", RULE_COLUMNS, ruleRows),
    ),
  ];
}

/**
 * It stays until a later delivery succeeds.
 * @param {api.AlertChannel} channel
 */
function deliveryError({ lastError }) {
  if (!lastError) return null;
  const { at, message } = lastError;
  return el("p", { class: "note bad" }, "Last delivery failed (", moment(at), "): ", message);
}

/** @param {string} text */
function muted(text) {
  return el("span", { class: "muted" }, text);
}

/** @param {api.AlertRule | api.AlertChannel} setting */
function nameOf({ name, source }) {
  const title = "Defined in the node's configuration file, and can only be changed there.";
  return [
    name,
    " ",
    source === "file" && el("span", { class: "tag", title }, "configuration file"),
  ];
}

/** @param {api.AlertRule} rule */
function conditionsOf({ on, match, silence, threshold: { count, window, depth, age, rate } }) {
  const backlog = on.includes("queue.backlog");
  return [
    ...Object.entries(match).map(([name, patterns]) => `${name} ${patterns.join(", ")}`),
    count > 1 && `${count} times in ${span(window)}`,
    backlog && depth !== undefined && `over ${depth} waiting`,
    backlog && age !== undefined && `waiting over ${span(age)}`,
    on.includes("failure-rate") && `${Number((rate * 100).toFixed(1))} % failed`,
    ...silence.map(quietText),
  ].filter(Boolean).join(" · ");
}

/** @param {api.AlertRule["silence"][number]} period */
function quietText({ from, to, days = [], timezone }) {
  if (timezone === undefined) return `quiet ${clock(from)} to ${clock(to)} ${LOCAL_ZONE}`;
  const names = days.map((day) => day[0].toUpperCase() + day.slice(1));
  return `quiet ${names.join(", ") || "daily"} ${from} to ${to} ${timezone}`;
}

/**
 * @param {"rule" | "channel"} what
 * @param {string} name
 * @param {() => unknown} load
 */
async function remove(what, name, load) {
  const text = what === "rule"
    ? "Its open incidents are closed."
    : "Its address and its secret are deleted with it.";
  if (
    await ask(`Delete the ${what} ${name}?`, { text, confirm: "Delete", kind: "danger" }) === null
  ) return;
  await act(
    () => call("DELETE", `/alerts/${what}s/${part(name)}`),
    `Deleted the ${what} ${name}`,
    load,
  );
}

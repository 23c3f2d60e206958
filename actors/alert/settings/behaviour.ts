/**
 * AlertSettings: the rules, channels and silenced failures that were set through the API, as one actor.
 *
 * Invariant: alert.AS1. No stored rule names a stored channel that is gone: one actor decides about both.
 * Bound: `SETTINGS_CHARS_MAX`, because every node of a cluster reads it again and again.
 * Not here: those of the configuration file (services/alerts/settings_service.ts).
 * @module
 */
import type { Behaviour } from "../../../runtime/actor/behaviour.ts";
import { actorId } from "../../../runtime/ids.ts";
import { type Draft, passiveIndexing, type Snapshot } from "../../../runtime/snapshot.ts";
import { decoded, withFields } from "../../../runtime/unreadable.ts";
import { ALERT_ID_PREFIX } from "../ids.ts";
import type { AlertRule } from "../rule.ts";
import type { StoredChannel } from "./stored_channel.ts";

/** `Snapshot.kind` of the settings. */
export const SETTINGS_KIND = "alert-settings";
/** Their one actor. */
export const SETTINGS_ID = actorId(`${ALERT_ID_PREFIX}settings`);
/** Room for some 200 rules and their channels; silences have as much again. */
const SETTINGS_CHARS_MAX = 128 * 1024;
/** The silences of one top-level namespace, so that one team leaves room for others. */
const TEAM_CHARS_MAX = 32 * 1024;

/** Jobs that fail into the group `name` raise no `job.failed` until then. */
export interface FailureSilence {
  readonly name: string;
  readonly untilMs: number;
  readonly note: string | null;
}

/** The actor's state. */
export interface AlertSettings {
  readonly rules: readonly AlertRule[];
  readonly channels: readonly StoredChannel[];
  readonly silences: readonly FailureSilence[];
}

/** One change. `fileChannels`: the names of those in the sender's configuration. */
export type SettingsMessage =
  | {
    readonly kind: "put-rule";
    readonly rule: AlertRule;
    readonly fileChannels: readonly string[];
  }
  | { readonly kind: "put-channel"; readonly channel: StoredChannel }
  /** The same channel with its secrets in another form; `missing` if it has changed meanwhile. */
  | { readonly kind: "reseal"; readonly from: StoredChannel; readonly to: StoredChannel }
  | { readonly kind: "delete-rule" | "delete-channel"; readonly name: string }
  | { readonly kind: "silence"; readonly silence: FailureSilence };

/** What became of it. */
export type SettingsReply =
  | { readonly kind: "done" }
  | { readonly kind: "missing" }
  | { readonly kind: "refused"; readonly why: string };

/** Before anything was set. */
export const NO_SETTINGS: AlertSettings = { rules: [], channels: [], silences: [] };

/** The settings as a kind of actor; its one effect says that they have changed. */
export const settingsBehaviour: Behaviour<
  AlertSettings,
  SettingsMessage,
  SettingsReply,
  "changed"
> = {
  kind: SETTINGS_KIND,
  decode: decodeSettings,
  encode: (state) => ({
    head: JSON.stringify(state),
    index: passiveIndexing(SETTINGS_KIND),
  }),
  receive: (state, message, { nowMs }) => {
    const unbounded = changed(state, message, nowMs);
    // Encryption makes channels longer, and must not keep anybody from deleting one.
    const mayGrow = message.kind.startsWith("put-") || message.kind === "silence";
    const next = mayGrow ? bounded(unbounded) : unbounded;
    return "kind" in next
      ? { state, reply: next, effects: [] }
      : { state: next, reply: { kind: "done" }, effects: ["changed"] };
  },
};

/** What is inserted before the first change. */
export function draftOfSettings(createdAtMs: number): Omit<Draft, "shard"> {
  const stored = settingsBehaviour.encode(NO_SETTINGS);
  return { id: SETTINGS_ID, kind: SETTINGS_KIND, createdAtMs, body: "", ...stored };
}

/** Reads the settings' snapshot; throws a `corrupt` fault, which quotes nothing of it. */
export function decodeSettings({ id, head }: Snapshot): AlertSettings {
  return decoded(id, "alert settings", () => {
    const settings = JSON.parse(head) as AlertSettings;
    for (const rule of settings.rules) withFields(rule, RULE_FIELDS);
    for (const one of settings.channels) {
      withFields(one, { name: "string", type: "string", url: "string" });
    }
    for (const one of settings.silences) withFields(one, { name: "string", untilMs: "number" });
    return settings;
  });
}

const RULE_FIELDS = {
  name: "string",
  on: "array",
  match: "object",
  threshold: "object",
  channels: "array",
  silence: "array",
} as const;

function changed(
  state: AlertSettings,
  message: SettingsMessage,
  nowMs: number,
): AlertSettings | SettingsReply {
  const { rules, channels } = state;
  switch (message.kind) {
    case "put-rule": {
      const known = [...message.fileChannels, ...channels.map(({ name }) => name)];
      const unknown = message.rule.channels.find((name) => !known.includes(name));
      if (unknown === undefined) return { ...state, rules: put(rules, message.rule) };
      return { kind: "refused", why: `there is no channel ${unknown}: create it first` };
    }
    case "put-channel":
      return { ...state, channels: put(channels, message.channel) };
    case "reseal": {
      const { from, to } = message;
      const isSame = channels.some((one) => JSON.stringify(one) === JSON.stringify(from));
      return isSame ? { ...state, channels: put(channels, to) } : { kind: "missing" };
    }
    case "delete-rule": {
      const left = without(rules, message.name);
      return left.length === rules.length ? { kind: "missing" } : { ...state, rules: left };
    }
    case "delete-channel": {
      const left = without(channels, message.name);
      if (left.length === channels.length) return { kind: "missing" };
      const user = rules.find((rule) => rule.channels.includes(message.name)); // (alert.AS1)
      if (user === undefined) return { ...state, channels: left };
      return {
        kind: "refused",
        why: `the rule ${user.name} uses this channel: change or delete the rule first`,
      };
    }
    case "silence":
      return silenced(state, message.silence, nowMs);
  }
}

function silenced(
  state: AlertSettings,
  silence: FailureSilence,
  nowMs: number,
): AlertSettings | SettingsReply {
  const silences = put(state.silences, silence).filter(({ untilMs }) => untilMs > nowMs);
  const teamOf = ({ name }: FailureSilence) => name.split(/[.~]/)[0];
  const team = teamOf(silence);
  const chars = JSON.stringify(silences.filter((one) => teamOf(one) === team)).length;
  if (chars <= TEAM_CHARS_MAX || silence.untilMs <= nowMs) return { ...state, silences };
  return {
    kind: "refused",
    why: `silences of ${team} are limited to ${TEAM_CHARS_MAX / 1024} KiB: end some first`,
  };
}

function bounded(next: AlertSettings | SettingsReply): AlertSettings | SettingsReply {
  if ("kind" in next) return next;
  const parts = { "rules and channels": [next.rules, next.channels], "silences": next.silences };
  for (const [what, part] of Object.entries(parts)) {
    if (JSON.stringify(part).length <= SETTINGS_CHARS_MAX) continue;
    return {
      kind: "refused",
      why: `${what} are limited to ${SETTINGS_CHARS_MAX / 1024} KiB in total: remove some first`,
    };
  }
  return next;
}

function put<Item extends { readonly name: string }>(items: readonly Item[], item: Item): Item[] {
  const at = items.findIndex(({ name }) => name === item.name);
  return at === -1 ? [...items, item] : items.with(at, item);
}

function without<Item extends { readonly name: string }>(
  items: readonly Item[],
  name: string,
): Item[] {
  return items.filter((item) => item.name !== name);
}

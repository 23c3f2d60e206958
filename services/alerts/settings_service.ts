/**
 * AlertSettingsService: the rules and channels that this node goes by: those of its file, and those set through the API.
 *
 * Intuition: transitions of jobs cannot wait for the store, so the settings are in memory. A change is answered only
 * when every node has it: what a client does next meets it everywhere.
 *
 * Invariant: alert.AS3. The file comes first: its names can't be set or deleted, and hide stored ones.
 * @module
 */
import type { AlertChannel } from "../../actors/alert/channel.ts";
import { INCIDENT_KIND, statusLabel } from "../../actors/alert/incident/codec.ts";
import type { AlertRule } from "../../actors/alert/rule.ts";
import {
  type AlertSettings,
  decodeSettings,
  draftOfSettings,
  type FailureSilence,
  NO_SETTINGS,
  SETTINGS_ID,
  SETTINGS_KIND,
  type SettingsMessage,
  type SettingsReply,
} from "../../actors/alert/settings/behaviour.ts";
import { channelOfStored, type StoredChannel } from "../../actors/alert/settings/stored_channel.ts";
import { openGroupOf } from "../../actors/job/failure/group.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import {
  type Committed,
  recordsOf,
  type SettingKind,
  SettingsCache,
} from "../../runtime/actor/settings_cache_driver.ts";
import { type Unanswered, unanswered } from "../../runtime/actor/unanswered.ts";
import { openChannel, sealChannel } from "../../actors/sealed_secrets.ts";
import { SecretMissingError } from "../../runtime/secrets/secrets_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import type { Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import type { Sealing } from "../secrets/encryption.ts";

const ALERT_SETTINGS: SettingKind<Committed<AlertSettings>> = {
  stored: { id: SETTINGS_ID },
  ...recordsOf(decodeSettings, () => SETTINGS_ID),
  channel: "alerts/settings",
  rereadMs: { cluster: 1_000 },
};

/** What the service needs of the node. */
export interface AlertSettingsDeps {
  readonly system: Pick<ActorSystem, "create" | "ref" | "read" | "find">;
  readonly clock: Pick<Clock, "wallMs">;
  /** Those of the configuration file. */
  readonly rules: readonly AlertRule[];
  readonly channels: Readonly<Record<string, AlertChannel>>;
  /** Whether stored channels may reach private addresses. */
  readonly allowPrivate?: boolean;
  /** Reads what notifications need, before stored settings are used. */
  readonly prepare: () => Promise<void>;
  readonly sealing: Sealing;
  readonly log: Log;
  readonly changed: () => void;
}

/** What became of a change. */
export type SettingsOutcome = SettingsReply | Unanswered;

const IN_THE_FILE = {
  kind: "refused",
  why: "this name is in the node's configuration file: change it there, or use another name",
} as const;

/** Methods that reach the store reject with `Fault`. */
export class AlertSettingsService {
  readonly stored: SettingsCache<Committed<AlertSettings>>;
  #unreadableVersion = 0;
  #rules: readonly AlertRule[];
  #channels: Readonly<Record<string, AlertChannel>>;

  constructor(private readonly deps: AlertSettingsDeps) {
    this.#rules = deps.rules;
    this.#channels = deps.channels;
    this.stored = new SettingsCache(ALERT_SETTINGS, {
      changed: () => this.#changed(),
      unreadable: (snapshot) => this.#unreadable(snapshot),
      prepare: deps.prepare,
    });
  }

  /** All rules, those of the file first; the same list until something changes. */
  readonly rules = (): readonly AlertRule[] => this.#rules;
  /** All channels, by name. */
  readonly channels = (): Readonly<Record<string, AlertChannel>> => this.#channels;

  /** Tells whether the configuration file has a rule or channel of this name. */
  isInFile(what: "rule" | "channel", name: string): boolean {
    const { rules, channels } = this.deps;
    return what === "rule"
      ? rules.some((rule) => rule.name === name)
      : Object.hasOwn(channels, name);
  }

  /** A channel as it was set, with its secrets. They are still encrypted if their key is missing. */
  storedChannel(name: string): StoredChannel | undefined {
    const stored = this.#settings.channels.find((channel) => channel.name === name);
    return stored && this.#opened(stored).channel;
  }

  /** The silence of a failure group, while it lasts. */
  silenceOf(failure: string, nowMs = this.deps.clock.wallMs()): FailureSilence | undefined {
    const group = openGroupOf(failure);
    return this.#settings.silences.find(({ name, untilMs }) => name === group && untilMs > nowMs);
  }

  /** Reads the stored settings. */
  read(): Promise<void> {
    return this.stored.load(this.deps.system);
  }

  /** Takes in what was committed, through whichever node. */
  apply(snapshot: Snapshot): void {
    this.stored.apply(ALERT_SETTINGS.read(snapshot));
  }

  /** (alert.AS3) */
  #changed(): void {
    const { rules } = this.#settings;
    this.#rules = [...this.deps.rules, ...rules.filter(({ name }) => !this.isInFile("rule", name))];
    this.openChannels();
  }

  /** The rules and channels of the file, and those that were read before, stay in use. */
  #unreadable({ createdAtMs, version }: Snapshot): Committed<AlertSettings> {
    if (this.#unreadableVersion !== version) {
      const message = "the stored alert rules and channels can't be read; delete them with " +
        "orrery delete-unreadable, and set them again";
      this.deps.log("error", message, {
        event: "record.unreadable",
        actor: SETTINGS_ID,
        kind: SETTINGS_KIND,
      });
    }
    this.#unreadableVersion = version;
    return { state: this.#settings, createdAtMs, version };
  }

  get #settings(): AlertSettings {
    return this.stored.get(SETTINGS_ID)?.state ?? NO_SETTINGS;
  }

  /** Decrypts the stored channels again, as after a change of the keys. */
  openChannels(): void {
    const usable = this.#settings.channels.map((stored) => {
      const { channel, problem } = this.#opened(stored);
      const usable = channelOfStored(channel, this.deps.allowPrivate ?? false);
      return [stored.name, problem ? { ...usable, url: { kind: "locked", problem } } : usable];
    });
    this.#channels = { ...Object.fromEntries(usable), ...this.deps.channels };
    this.deps.changed();
  }

  #opened(stored: StoredChannel): { readonly channel: StoredChannel; readonly problem?: string } {
    const { sealing } = this.deps;
    try {
      return { channel: openChannel(stored, sealing.open) };
    } catch (error) {
      if (!(error instanceof SecretMissingError)) throw error;
      return { channel: stored, problem: error.message };
    }
  }

  async putRule(rule: AlertRule): Promise<SettingsOutcome> {
    if (this.isInFile("rule", rule.name)) return IN_THE_FILE;
    return await this.#ask({
      kind: "put-rule",
      rule,
      fileChannels: Object.keys(this.deps.channels),
    });
  }

  async putChannel(channel: StoredChannel): Promise<SettingsOutcome> {
    if (this.isInFile("channel", channel.name)) return IN_THE_FILE;
    const seal = this.deps.sealing.sealer();
    return await this.#ask({
      kind: "put-channel",
      channel: seal ? sealChannel(channel, seal) : channel,
    });
  }

  async remove(what: "rule" | "channel", name: string): Promise<SettingsOutcome> {
    return this.isInFile(what, name)
      ? IN_THE_FILE
      : await this.#ask({ kind: `delete-${what}`, name });
  }

  /** Silences a failure group; a time that has passed ends its silence. */
  silence(failure: string, silence: Omit<FailureSilence, "name">): Promise<SettingsOutcome> {
    return this.#ask({ kind: "silence", silence: { name: openGroupOf(failure), ...silence } });
  }

  async #ask(message: SettingsMessage): Promise<SettingsOutcome> {
    const { system, clock, prepare } = this.deps;
    await prepare();
    const ref = system.ref<SettingsMessage, SettingsReply>(SETTINGS_KIND, SETTINGS_ID);
    const needsRoom = message.kind === "put-rule" || message.kind === "put-channel";
    let outcome = await ref.ask(message, { needsRoom });
    if (outcome.kind === "missing") {
      await system.create({ ...draftOfSettings(clock.wallMs()), needsRoom: false });
      outcome = await ref.ask(message, { needsRoom });
    }
    if (outcome.kind !== "replied") {
      return outcome.kind === "missing" ? { kind: "unknown" } : unanswered(outcome);
    }
    const { everywhere } = this.stored.publish(ALERT_SETTINGS.read(outcome.snapshot));
    if (outcome.reply.kind === "done") await everywhere();
    if (message.kind === "put-rule") await this.#wakeIncidents(message.rule.name);
    if (message.kind === "delete-rule") await this.#wakeIncidents(message.name);
    return outcome.reply;
  }

  /** Open incidents go by a changed rule now. Those that are not reached do so within the hour. */
  async #wakeIncidents(rule: string): Promise<void> {
    const { system } = this.deps;
    const labels = [statusLabel("firing"), `rule=${rule}`];
    const query = { kind: INCIDENT_KIND, labels, order: "newest", limit: FIND_LIMIT_MAX } as const;
    const { snapshots } = await system.find(query).catch(fallBackTo({ snapshots: [] }));
    await Promise.allSettled(
      snapshots.map(({ id }) => system.ref(INCIDENT_KIND, id).ask({ kind: "wake" })),
    );
  }
}

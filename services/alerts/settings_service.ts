/**
 * AlertSettingsService: the rules and channels that this node goes by: those of its file, and those set through the API.
 *
 * Intuition: transitions of jobs cannot wait for the store, so the settings are in memory. Nodes of a cluster read them
 * again every second, and a change is answered only after that time: what a client does next meets it on every node.
 *
 * Invariants: alert.AS3. The file comes first: its names can't be set or deleted, and hide stored ones.
 * alert.AS4. A version older than the known one changes nothing.
 * @module
 */
import type { AlertChannel } from "../../actors/alert/channel.ts";
import { INCIDENT_KIND, statusLabel } from "../../actors/alert/incident/codec.ts";
import type { AlertRule } from "../../actors/alert/rule.ts";
import {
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
import { delay } from "../../runtime/async.ts";
import { openChannel, sealChannel } from "../../actors/sealed_secrets.ts";
import { SecretMissingError } from "../../runtime/secrets/secrets_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { FIND_LIMIT_MAX } from "../../runtime/limits.ts";
import { isNewer, type Snapshot } from "../../runtime/snapshot.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { type Unanswered, unanswered } from "../refused.ts";
import type { Sealing } from "../secrets/encryption.ts";

/** How often a node of a cluster reads the settings, and how long all take to know of a change, ms. */
const REREAD_MS = 1_000;
const SPREAD_MS = 1_200;

/** What the service needs of the node. */
export interface AlertSettingsDeps {
  readonly system: () => Pick<ActorSystem, "create" | "ref" | "read" | "find">;
  readonly clock: Pick<Clock, "wallMs" | "after">;
  /** Those of the configuration file. */
  readonly rules: readonly AlertRule[];
  readonly channels: Readonly<Record<string, AlertChannel>>;
  /** Whether stored channels may reach private addresses. */
  readonly allowPrivate?: boolean;
  readonly clustered?: boolean;
  /** Reads what notifications need, before stored settings are used. */
  readonly prepare?: () => Promise<void>;
  /** Absent: secrets are stored as they are. */
  readonly sealing?: Sealing;
  readonly log?: Log;
  readonly changed?: () => void;
  /** Rejects for a rule that some node of the cluster is too old for. */
  readonly checkRule?: (rule: AlertRule) => Promise<void>;
}

/** What became of a change. */
export type SettingsOutcome = SettingsReply | Unanswered;

const IN_THE_FILE = {
  kind: "refused",
  why: "this name is in the node's configuration file: change it there, or use another name",
} as const;

/** Methods that reach the store reject with `Fault`. */
export class AlertSettingsService {
  #stored = NO_SETTINGS;
  #known = { createdAtMs: 0, version: 0 };
  #unreadableVersion = 0;
  #rules: readonly AlertRule[];
  #channels: Readonly<Record<string, AlertChannel>>;

  constructor(private readonly deps: AlertSettingsDeps) {
    this.#rules = deps.rules;
    this.#channels = deps.channels;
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
    const stored = this.#stored.channels.find((channel) => channel.name === name);
    return stored && this.#opened(stored).channel;
  }

  /** The silence of a failure group, while it lasts. */
  silenceOf(failure: string, nowMs = this.deps.clock.wallMs()): FailureSilence | undefined {
    const group = openGroupOf(failure);
    return this.#stored.silences.find(({ name, untilMs }) => name === group && untilMs > nowMs);
  }

  /** Reads the stored settings. */
  async read(): Promise<void> {
    const snapshot = await this.deps.system().read(SETTINGS_ID);
    if (snapshot === undefined) return;
    await this.deps.prepare?.();
    if (ifReadable(() => decodeSettings(snapshot))) return this.apply(snapshot);
    // The rules and channels of the file, and those that were read before, stay in use.
    if (this.#unreadableVersion === snapshot.version) return;
    this.#unreadableVersion = snapshot.version;
    const message = "the stored alert rules and channels can't be read; delete them with " +
      "orrery delete-unreadable, and set them again";
    this.deps.log?.("error", message, {
      event: "record.unreadable",
      actor: SETTINGS_ID,
      kind: SETTINGS_KIND,
    });
  }

  /** The same, and in a cluster again and again. */
  async keepRead(): Promise<void> {
    await this.read();
    const again = () => this.deps.clock.after(REREAD_MS, () => void this.read().then(again, again));
    if (this.deps.clustered) again();
  }

  /** Takes in what was committed (alert.AS3, alert.AS4). */
  apply(snapshot: Snapshot): void {
    const { createdAtMs, version } = snapshot;
    if (!isNewer(snapshot, this.#known)) return;
    const { rules } = this.#stored = decodeSettings(snapshot);
    this.#known = { createdAtMs, version };
    this.#rules = [...this.deps.rules, ...rules.filter(({ name }) => !this.isInFile("rule", name))];
    this.openChannels();
  }

  /** Decrypts the stored channels again, as after a change of the keys. */
  openChannels(): void {
    const usable = this.#stored.channels.map((stored) => {
      const { channel, problem } = this.#opened(stored);
      const usable = channelOfStored(channel, this.deps.allowPrivate ?? false);
      return [stored.name, problem ? { ...usable, url: { kind: "locked", problem } } : usable];
    });
    this.#channels = { ...Object.fromEntries(usable), ...this.deps.channels };
    this.deps.changed?.();
  }

  #opened(stored: StoredChannel): { readonly channel: StoredChannel; readonly problem?: string } {
    const { sealing } = this.deps;
    try {
      return { channel: sealing ? openChannel(stored, sealing.open) : stored };
    } catch (error) {
      if (!(error instanceof SecretMissingError)) throw error;
      return { channel: stored, problem: error.message };
    }
  }

  async putRule(rule: AlertRule): Promise<SettingsOutcome> {
    if (this.isInFile("rule", rule.name)) return IN_THE_FILE;
    await this.deps.checkRule?.(rule);
    return await this.#ask({
      kind: "put-rule",
      rule,
      fileChannels: Object.keys(this.deps.channels),
    });
  }

  async putChannel(channel: StoredChannel): Promise<SettingsOutcome> {
    if (this.isInFile("channel", channel.name)) return IN_THE_FILE;
    const seal = this.deps.sealing?.sealer();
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
    const { system, clock, prepare, clustered } = this.deps;
    await prepare?.();
    const ref = system().ref<SettingsMessage, SettingsReply>(SETTINGS_KIND, SETTINGS_ID);
    let outcome = await ref.ask(message);
    if (outcome.kind === "missing") {
      await system().create(draftOfSettings(clock.wallMs()));
      outcome = await ref.ask(message);
    }
    if (outcome.kind !== "replied") {
      return outcome.kind === "missing" ? { kind: "unknown" } : unanswered(outcome);
    }
    this.apply(outcome.snapshot);
    if (clustered && outcome.reply.kind === "done") {
      await delay(SPREAD_MS, { clock });
    }
    if (message.kind === "put-rule") await this.#wakeIncidents(message.rule.name);
    if (message.kind === "delete-rule") await this.#wakeIncidents(message.name);
    return outcome.reply;
  }

  /** Open incidents go by a changed rule now. Those that are not reached do so within the hour. */
  async #wakeIncidents(rule: string): Promise<void> {
    const system = this.deps.system();
    const labels = [statusLabel("firing"), `rule=${rule}`];
    const query = { kind: INCIDENT_KIND, labels, order: "newest", limit: FIND_LIMIT_MAX } as const;
    const { snapshots } = await system.find(query).catch(() => ({ snapshots: [] }));
    await Promise.allSettled(
      snapshots.map(({ id }) => system.ref(INCIDENT_KIND, id).ask({ kind: "wake" })),
    );
  }
}

/**
 * Encryption: decides how the secrets of alert channels and webhooks are stored, and brings stored ones into that form.
 *
 * Invariants:
 *   encryption.EN1. With a key in the configuration, no new secret is stored unencrypted. If the key can't be read,
 *     the secret is refused.
 *   encryption.EN2. A node goes through the stored secrets once for each content of its keyring, so nodes with different
 *     keys don't take turns at rewriting them.
 *   encryption.EN3. A secret that can't be decrypted is left as it is, and affects no other.
 *   encryption.EN4. Once all secrets are encrypted, the store erases their earlier, unencrypted copies.
 * @module
 */
import {
  decodeSettings,
  SETTINGS_ID,
  SETTINGS_KIND,
  type SettingsMessage,
} from "../../actors/alert/settings/behaviour.ts";
import { fallBackTo } from "../../runtime/caught_bug.ts";
import type { Keyring } from "../../runtime/secrets/keyring_driver.ts";
import {
  type Convert,
  keyIdsOfWebhook,
  openChannel,
  openWebhook,
  sealChannel,
  sealWebhook,
} from "../../actors/sealed_secrets.ts";
import { keyIdOf } from "../../runtime/secrets/sealed_text.ts";
import { SecretMissingError } from "../../runtime/secrets/secrets_driver.ts";
import { decodeWebhook, LABEL_WEBHOOK, WEBHOOK_KIND } from "../../actors/webhook/codec.ts";
import type { WebhookMessage } from "../../actors/webhook/messages.ts";
import { findPages } from "../../runtime/actor/find_driver.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Fault } from "../../runtime/fault.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { Store } from "../../runtime/store/port.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import type { Log } from "../../runtime/telemetry/log.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { Refused } from "../refused.ts";

/** How often the keys are checked for a change, and an unfinished pass is repeated, ms. */
const CHECK_EVERY_MS = 1_000;

const ERASE_ADVICE = "run orrery vacuum for SQLite, or BGREWRITEAOF in Redis";

/** What services need to store and use secrets. */
export interface Sealing {
  /** Null: new secrets are stored unencrypted. Throws `Refused` (encryption.EN1). */
  sealer(): Convert | null;
  /** Throws `SecretMissingError`. */
  readonly open: Convert;
}

export interface EncryptionDeps {
  readonly keyring: Keyring;
  /** `none`: there is no key. `decrypt`: the keys are only used to decrypt what is stored. */
  readonly mode: "none" | "encrypt" | "decrypt";
  readonly system: Pick<ActorSystem, "read" | "find" | "ref">;
  readonly store: Pick<Store, "eraseOldData">;
  readonly clock: Pick<Clock, "after">;
  readonly log: Log;
}

export class Encryption implements Sealing {
  /** The ids of the keys at the last check, or what was wrong with them. */
  #keys: string | undefined;
  #pending = false;
  /** Secrets were found unencrypted, and their copies are not erased yet. */
  #foundPlain = false;

  constructor(private readonly deps: EncryptionDeps) {}

  readonly open: Convert = (text, owner) => this.deps.keyring.open(text, owner);

  sealer(): Convert | null {
    const { mode, keyring } = this.deps;
    if (mode !== "encrypt") return null;
    return (text, owner) => {
      try {
        return keyring.seal(text, owner);
      } catch (error) {
        if (!(error instanceof SecretMissingError)) throw error;
        throw new Refused("no-key", `the secret was not stored: ${error.message}`);
      }
    };
  }

  /** Rewrites the stored secrets now and whenever the keys change, for as long as the clock runs. */
  start(keysChanged: () => void): void {
    const check = async () => {
      if (this.#haveKeysChanged()) keysChanged();
      // The session reports a store that fails.
      if (this.#pending) this.#pending = !await this.#rewriteAll().catch(fallBackTo(false));
      if (this.#pending || this.deps.mode !== "none") this.deps.clock.after(CHECK_EVERY_MS, check);
    };
    this.deps.clock.after(0, check);
  }

  #haveKeysChanged(): boolean {
    const before = this.#keys;
    try {
      this.#keys = this.deps.keyring.ids().join();
      this.#pending ||= this.#keys !== before; // (encryption.EN2)
    } catch (error) {
      this.#keys = String(error);
      this.#pending = false;
      if (this.#keys !== before) this.#logProblem(error);
    }
    return this.#keys !== before;
  }

  /** False: it has to be repeated. */
  async #rewriteAll(): Promise<boolean> {
    const { system, keyring, log } = this.deps;
    const seal = this.sealer();
    const wanted = seal === null ? null : keyring.ids()[0];
    let count = 0;
    const settings = await system.read(SETTINGS_ID);
    const { channels = [] } = settings && ifReadable(() => decodeSettings(settings)) || {};
    for (const from of channels.filter(({ url }) => keyIdOf(url) !== wanted)) {
      this.#foundPlain ||= keyIdOf(from.url) === null;
      count += await this.#rewrite(SETTINGS_KIND, SETTINGS_ID, () => {
        const plain = openChannel(from, this.open);
        return { kind: "reseal", from, to: seal ? sealChannel(plain, seal) : plain };
      });
    }
    for await (const page of findPages(system, { kind: WEBHOOK_KIND, labels: [LABEL_WEBHOOK] })) {
      for (const snapshot of page) {
        const { spec: from } = decodeWebhook(snapshot);
        if (keyIdsOfWebhook(from).every((id) => id === wanted)) continue;
        this.#foundPlain ||= keyIdsOfWebhook(from).includes(null);
        count += await this.#rewrite(WEBHOOK_KIND, snapshot.id, () => {
          const plain = openWebhook(from.name, from, this.open);
          return { kind: "reseal", from, to: seal ? sealWebhook(from.name, plain, seal) : plain };
        });
      }
    }
    const isErased = seal === null || await this.#eraseOldCopies();
    if (count === 0) return isErased;
    const done = seal === null ? "decrypted" : `encrypted with the key ${wanted}`;
    log("info", `the secrets of ${count} channels and webhooks were ${done}`, {
      event: "secrets.rewritten",
      count,
    });
    return isErased;
  }

  /** (encryption.EN4) False: it has to be repeated. */
  async #eraseOldCopies(): Promise<boolean> {
    const { store, log } = this.deps;
    try {
      await store.eraseOldData?.({ again: this.#foundPlain });
    } catch (error) {
      if (error instanceof Fault && error.code === "unavailable") return false;
      const problem = (error as Error).message;
      log(
        "warn",
        `unencrypted copies of secrets may remain in the store's files (${problem}); ${ERASE_ADVICE}`,
        { event: "store.warning" },
      );
    }
    this.#foundPlain = false;
    return true;
  }

  /** Resolves to 1, or to 0 if the secret can't be decrypted (encryption.EN3). */
  async #rewrite(
    kind: string,
    id: ActorId,
    messageOf: () => SettingsMessage | WebhookMessage,
  ): Promise<number> {
    try {
      const outcome = await this.deps.system.ref<unknown, { kind: string }>(kind, id).ask(
        messageOf(),
      );
      if (outcome.kind === "replied" && outcome.reply.kind === "done") return 1;
    } catch (error) {
      if (!(error instanceof SecretMissingError)) throw error;
      this.#logProblem(error);
      return 0;
    }
    throw new Fault("secrets.rewrite", "unavailable", {
      message: `${id} was busy, or has changed`,
    });
  }

  #logProblem(error: unknown): void {
    const problem = (error as Error).message;
    this.deps.log("error", "stored secrets can't be used", { event: "secrets.locked", problem });
  }
}

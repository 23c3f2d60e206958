/**
 * Webhooks of a node: the outbox entries of jobs' events, the webhooks, and the deliveries to their receivers.
 * @module
 */
import type { SecretStore } from "../runtime/secrets/secrets_driver.ts";
import type { JobSubscriber } from "../actors/job/events.ts";
import { outboxBehaviour } from "../actors/outbox/outbox.ts";
import { OutboxDriver } from "../actors/outbox/outbox_driver.ts";
import { WebhookDeliveryDriver } from "../actors/webhook/delivery/delivery_driver.ts";
import { webhookBehaviour, type WebhookOptions } from "../actors/webhook/behaviour.ts";
import { laneOfWebhook, WEBHOOK_KIND } from "../actors/webhook/codec.ts";
import { webhookEventId, webhookNameOf } from "../actors/webhook/ids.ts";
import { type WebhookEvent, webhookEventOf } from "../actors/webhook/event.ts";
import {
  draftOfWebhookEvent,
  WEBHOOK_OUTBOX,
  WEBHOOK_ROUTE,
  type WebhookOutboxEntry,
} from "../actors/webhook/outbox.ts";
import type { Config } from "../config/schema.ts";
import { WEBHOOKS_REREAD_MS } from "../services/limits.ts";
import type { Sealing } from "../services/secrets/encryption.ts";
import { Webhooks, type WebhookService } from "../services/webhooks/webhook_service.ts";
import { WebhookCache } from "../services/webhooks/webhook_cache.ts";
import type { Clock } from "../runtime/clock.ts";
import type { NodeSystem } from "../runtime/system/node_system.ts";
import type { WakeAdmission } from "../runtime/wakeups/wake_admission.ts";
import { WorkAdmission } from "../runtime/wakeups/admission_by_kind.ts";
import { readTextFile } from "../runtime/files/text_file_driver.ts";

/** Outbox entries and webhooks that are processed at once. */
const NEWS_AWAKE_MAX = 512;
const RECEIVERS_MAX = 64;
/** Bytes of a generated secret. */
const SECRET_BYTES = 32;

/** A node that is alone misses only a change whose outcome it didn't learn; it looks for one this often, ms. */
const REREAD_ALONE_MS = 15_000;

export interface NodeWebhooksOptions {
  readonly settings: Config["webhooks"];
  readonly egress: Config["egress"];
  readonly clock: Clock;
  readonly sealing: Sealing;
  readonly report: WebhookOptions["report"];
  /** True: there are no other nodes. */
  readonly alone: boolean;
  /** The runtime, which is created with parts of this object. */
  readonly system: () => NodeSystem;
}

export class NodeWebhooks {
  readonly #options: NodeWebhooksOptions;
  readonly #cache = new WebhookCache();
  readonly #outbox: OutboxDriver<WebhookOutboxEntry, WebhookEvent>;
  readonly #delivery: WebhookDeliveryDriver;
  /** Admission controls of the kinds of actors that webhooks consist of. */
  readonly admissions: Readonly<Record<string, WakeAdmission>>;

  constructor(options: NodeWebhooksOptions) {
    const { clock, settings, system } = options;
    this.#options = options;
    const admission = new WorkAdmission(NEWS_AWAKE_MAX, () => system().capacityFreed());
    const receivers = new WorkAdmission(
      RECEIVERS_MAX,
      (id) => system().capacityFreed(laneOfWebhook(webhookNameOf(id))),
    );
    this.admissions = { [WEBHOOK_OUTBOX.kind]: admission, [WEBHOOK_KIND]: receivers };
    this.#outbox = new OutboxDriver(WEBHOOK_ROUTE, { clock, admission, system });
    this.#delivery = new WebhookDeliveryDriver({
      clock,
      secrets: secretsIn(settings.secretsDir),
      admission: receivers,
      open: options.sealing.open,
      allowPrivate: settings.allowPrivate,
      egress: options.egress,
      maySend: (id) => system().ownsShardOf(id) && system().hasValidLease,
      read: (ids) => system().readAll(ids),
      send: (id, message, settle) => system().signal({ kind: WEBHOOK_KIND, id }, message, settle),
    });
  }

  /**
   * What webhooks take of jobs' changes: an event for those that it is for (webhook.NW1), after the job's event before
   * it.
   */
  readonly jobs: JobSubscriber = {
    messages: (change) => {
      if (this.#cache.isEmpty) return undefined;
      const news = webhookEventOf(change);
      const to = news === undefined ? [] : this.#cache.matching(news);
      if (news === undefined || to.length === 0) return undefined;
      const { newsVersion: version, createdAtMs } = change.before;
      const after = version === undefined
        ? null
        : webhookEventId(change.id, { createdAtMs, version });
      return { entries: [draftOfWebhookEvent({ news, to, after })], ordered: true };
    },
  };

  /** Registers the kinds of actors. Before the system's start. */
  register(system: Pick<NodeSystem, "register">): void {
    const { settings: { pauseAfterMs }, report } = this.#options;
    system.register(
      outboxBehaviour<WebhookOutboxEntry>(WEBHOOK_OUTBOX),
      (effect, snapshot) => this.#outbox.perform(effect, snapshot),
    );
    system.register(
      webhookBehaviour({ pauseAfterMs, report }),
      (effect) => this.#delivery.perform(effect),
    );
  }

  /** Reads the webhooks now, and periodically. Rejects with a `Fault` if the first read fails. */
  async keepRead(): Promise<void> {
    const { clock, system, alone } = this.#options;
    await this.#cache.load(system());
    const again = () => clock.after(alone ? REREAD_ALONE_MS : WEBHOOKS_REREAD_MS, reread);
    const reread = () => void this.#cache.load(system()).catch(() => {}).then(again);
    again();
  }

  /** The service behind the API. */
  service(): WebhookService {
    const { clock, system } = this.#options;
    return new Webhooks({
      system: system(),
      clock,
      cache: this.#cache,
      sealing: this.#options.sealing,
      makeSecret: () => {
        const bytes = crypto.getRandomValues(new Uint8Array(SECRET_BYTES));
        return `whsec_${btoa(String.fromCharCode(...bytes))}`;
      },
      test: (spec) => this.#delivery.test(spec),
    });
  }
}

/** Webhooks name files in one folder, and variables; where there is no folder there are no files. */
function secretsIn(dir: string | null): SecretStore {
  return {
    env: (name) => Deno.env.get(name),
    readFile: (name) =>
      dir === null
        ? Promise.reject(new Error("no secrets folder is configured"))
        : readTextFile(`${dir}/${name}`),
  };
}

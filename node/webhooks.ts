/**
 * Webhooks of a node: the outbox entries of jobs' events, the webhooks, and the deliveries to their receivers.
 * @module
 */
import type { ActorHost } from "../actors/host_driver.ts";
import { SECRET_STORE, type SecretStore } from "../runtime/secrets/secrets_driver.ts";
import type { JobSubscriber } from "../actors/job/events.ts";
import { WebhookDeliveryDriver } from "../actors/webhook/delivery/delivery_driver.ts";
import { webhookBehaviour, type WebhookOptions } from "../actors/webhook/behaviour.ts";
import { laneOfWebhook, WEBHOOK_KIND } from "../actors/webhook/codec.ts";
import { webhookEventId, webhookNameOf } from "../actors/webhook/ids.ts";
import { webhookEventOf } from "../actors/webhook/event.ts";
import { keptEventBehaviour } from "../actors/webhook/expiry.ts";
import { performRound } from "../actors/webhook/expiry_driver.ts";
import { draftOfWebhookEvent, WEBHOOK_ROUTE } from "../actors/webhook/outbox.ts";
import type { Config } from "../config/schema.ts";
import type { ActorId } from "../runtime/ids.ts";
import type { Sealing } from "../services/secrets/encryption.ts";
import { Webhooks, type WebhookService } from "../services/webhooks/webhook_service.ts";
import { WebhookCache } from "../services/webhooks/webhook_cache.ts";
import { readTextFile } from "../runtime/files/text_file_driver.ts";

/** Outbox entries and webhooks that are processed at once. */
const NEWS_AWAKE_MAX = 512;
const RECEIVERS_MAX = 64;
/** Bytes of a generated secret. */
const SECRET_BYTES = 32;

export interface NodeWebhooksOptions {
  readonly settings: Config["webhooks"];
  readonly egress: Config["egress"];
  readonly host: ActorHost;
  readonly sealing: Sealing;
  readonly report: WebhookOptions["report"];
}

export class NodeWebhooks {
  readonly #options: NodeWebhooksOptions;
  readonly #cache = new WebhookCache();
  readonly #delivery: WebhookDeliveryDriver;

  /** Adds its actors to the host. */
  constructor(options: NodeWebhooksOptions) {
    const { host, settings, report } = this.#options = options;
    const { clock, system } = host;
    const receivers = host.workAdmission(RECEIVERS_MAX, (id) => laneOfWebhook(webhookNameOf(id)));
    const owns = (id: ActorId) => system.ownsShardOf(id) && system.hasValidLease;
    this.#delivery = new WebhookDeliveryDriver({
      clock,
      log: host.log,
      secrets: secretsIn(settings.secretsDir),
      admission: receivers,
      open: options.sealing.open,
      allowPrivate: settings.allowPrivate,
      egress: options.egress,
      maySend: owns,
      read: (ids) => system.readAll(ids),
      send: (id, message, settle) => system.signal({ kind: WEBHOOK_KIND, id }, message, settle),
    });
    host.register({
      behaviour: webhookBehaviour({ pauseAfterMs: settings.pauseAfterMs, report }),
      perform: (effect) =>
        effect.kind === "expiry-round"
          ? performRound({ system, admission: receivers, owns }, effect)
          : this.#delivery.perform(effect),
      admission: receivers,
    });
    host.register({ behaviour: keptEventBehaviour });
    host.outbox(WEBHOOK_ROUTE, NEWS_AWAKE_MAX);
    host.keep(this.#cache.stored);
    host.events.subscribe(this.#jobs);
  }

  /**
   * What webhooks take of jobs' changes: an event for those that it is for (webhook.NW1), after the job's event before
   * it.
   */
  readonly #jobs: JobSubscriber = {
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

  /** The service behind the API. */
  service(): WebhookService {
    const { clock, system } = this.#options.host;
    return new Webhooks({
      system,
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
    env: SECRET_STORE.env,
    readFile: (name) =>
      dir === null
        ? Promise.reject(new Error("no secrets folder is configured"))
        : readTextFile(`${dir}/${name}`),
  };
}

/**
 * Webhooks for tests: the real service over an actor system without a store, and a receiver that is made up.
 * @module
 */
import { webhookBehaviour } from "../../actors/webhook/behaviour.ts";
import type { Clock } from "../../runtime/clock.ts";
import { Webhooks, type WebhookService } from "../../services/webhooks/webhook_service.ts";
import { WebhookCache } from "../../services/webhooks/webhook_cache.ts";
import type { FakeSystem } from "./fake_system.ts";
import { NO_SEALING } from "../../services/testing/wiring.ts";

/** The secret that webhooks are given. */
export const MADE_SECRET = `whsec_${btoa("0123456789".repeat(3))}`;

/** The service on `system`; tests of addresses that end in `/bad` fail. */
export function webhookServiceOn(system: FakeSystem, clock: Clock): WebhookService {
  system.host(webhookBehaviour({ pauseAfterMs: 3_600_000, report: () => [] }));
  return new Webhooks({
    system,
    clock,
    cache: new WebhookCache(),
    sealing: NO_SEALING,
    makeSecret: () => MADE_SECRET,
    test: ({ url }) => Promise.resolve(url.endsWith("/bad") ? { message: "answered 500" } : null),
  });
}

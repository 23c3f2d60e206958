/**
 * Keys for tests: the real service over an actor system without a store.
 * @module
 */
import { apiKeyBehaviour } from "../../actors/api_key/behaviour.ts";
import type { Clock } from "../../runtime/clock.ts";
import type { Security } from "../auth/guard.ts";
import { KeyCache } from "../../services/keys/key_cache.ts";
import { Keys, type KeyService } from "../../services/keys/key_service.ts";
import { FakeSystem } from "./fake_system.ts";

/** The service; what it makes is taken by `security`, if that has a book of keys. */
export function keyServiceFor(security: Security | undefined, clock: Clock): KeyService {
  const known = security?.keys;
  return new Keys({
    system: new FakeSystem(clock.wallMs()).host(apiKeyBehaviour),
    clock,
    cache: known instanceof KeyCache ? known : new KeyCache({ clock, asked: false }),
    randomBytes: (count) => crypto.getRandomValues(new Uint8Array(count)),
  });
}

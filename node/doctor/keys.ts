/**
 * Keys: whether the node would ask for API keys, and anybody has one.
 * @module
 */
import { decodeApiKey } from "../../actors/api_key/behaviour.ts";
import { requiresAuthentication } from "../../config/relations.ts";
import type { Config } from "../../config/schema.ts";
import { error, type Findings } from "../../runtime/finding.ts";
import type { Store } from "../../runtime/store/port.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { NO_VALID_KEY } from "../../services/keys/key_cache.ts";
import { asksForKeys, publicNameProblem, storedKeys } from "../joining/required_keys.ts";

/** `store` is undefined if there is none yet. `checkCredentials` has the keys of the configuration. */
export async function* checkKeys(store: Store | undefined, config: Config): Findings {
  if (requiresAuthentication(config.security)) return;
  if (store === undefined || !await asksForKeys({ config }, store)) {
    const problem = publicNameProblem(config);
    if (problem !== null) yield error("security.keys", problem);
    return;
  }
  const isValid = (await storedKeys(store)).living.some((key) =>
    ifReadable(() => (decodeApiKey(key).terms.expiresMs ?? Infinity) > Date.now())
  );
  if (!isValid) yield error("security.keys", NO_VALID_KEY);
}

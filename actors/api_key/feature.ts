/**
 * The feature of API keys.
 * @module
 */
import type { Feature } from "../feature.ts";
import { API_KEY_KIND, apiKeyBehaviour, decodeApiKey } from "./behaviour.ts";

export const apiKeyFeature = {
  kinds: { [API_KEY_KIND]: { read: decodeApiKey } },
  install: ({ host }) => host.register({ behaviour: apiKeyBehaviour }),
} satisfies Feature;

/**
 * The feature of API keys.
 * @module
 */
import type { Feature } from "../feature.ts";
import { API_KEY_KIND, apiKeyBehaviour, decodeApiKey } from "./behaviour.ts";

export const apiKeyFeature = {
  kinds: { [API_KEY_KIND]: { read: decodeApiKey } },
  introduced: {
    since: "0.2.0",
    title: "an API key that is created through the API",
    methods: { create: "gated", list: "passes", change: "passes", revoke: "passes" },
    preventsRollback: { [API_KEY_KIND]: (snapshot) => decodeApiKey(snapshot).revokedAtMs === null },
    rollbackAdvice:
      "move these keys to security.keys, or that version will not require authentication",
  },
  install: ({ host }) => host.register({ behaviour: apiKeyBehaviour }),
} satisfies Feature;

/**
 * The feature of sign-in sessions.
 * @module
 */
import type { Feature } from "../feature.ts";
import { decodeSession, SESSION_KIND, sessionBehaviour } from "./behaviour.ts";

export const sessionFeature = {
  kinds: { [SESSION_KIND]: { read: decodeSession } },
  install: ({ host }) => host.register({ behaviour: sessionBehaviour }),
} satisfies Feature;

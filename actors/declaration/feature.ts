/**
 * The feature of the queues and schedules that handlers declare.
 * @module
 */
import type { Feature } from "../feature.ts";
import { DECLARATION_KIND, declarationBehaviour, decodeDeclaration } from "./behaviour.ts";

export const declarationFeature = {
  // It is written again from what the handlers declare.
  kinds: { [DECLARATION_KIND]: { read: decodeDeclaration, disposable: true } },
  install: ({ host }) => host.register({ behaviour: declarationBehaviour }),
} satisfies Feature;

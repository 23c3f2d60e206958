/**
 * ExpiryDriver: tells a webhook's events whether they still wait. After a round that fails, the webhook stays due.
 * @module
 */
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { KEPT_EVENT_KIND, WEBHOOK_KIND } from "./codec.ts";
import type { KeptEventMessage } from "./expiry.ts";
import { keptEventId, webhookActorId } from "./ids.ts";
import type { ExpiryRound, WebhookMessage, WebhookReply } from "./messages.ts";
import { TURN_EVENTS_MAX } from "./state.ts";

export interface ExpiryDeps {
  readonly system: Pick<ActorSystem, "ref">;
  /** Holds a webhook back from its next wake-up during a round. */
  readonly admission: { begin(id: ActorId): boolean; end(id: ActorId): void };
  /** False: somebody else owns the webhook by now. */
  readonly owns: (id: ActorId) => boolean;
}

/** Performs a round (webhook.WH6). */
export function performRound(deps: ExpiryDeps, round: ExpiryRound): void {
  const id = webhookActorId(round.name);
  if (!deps.admission.begin(id)) return;
  void tellEvents(deps, id, round).catch(reportIfBug).finally(() => deps.admission.end(id));
}

async function tellEvents(
  { system, owns }: ExpiryDeps,
  id: ActorId,
  { events, unexpiring }: ExpiryRound,
): Promise<void> {
  for (let at = 0; at < events.length; at += TURN_EVENTS_MAX) {
    const outcomes = await Promise.all(
      events.slice(at, at + TURN_EVENTS_MAX).map(({ sequence, isWaiting }) =>
        system.ref<KeptEventMessage, null>(KEPT_EVENT_KIND, keptEventId(id, sequence))
          .ask({ isWaiting })
      ),
    );
    if (!owns(id) || outcomes.some(({ kind }) => kind === "busy" || kind === "deadline")) return;
  }
  await system.ref<WebhookMessage, WebhookReply>(WEBHOOK_KIND, id)
    .ask({ kind: "round-done", unexpiring });
}

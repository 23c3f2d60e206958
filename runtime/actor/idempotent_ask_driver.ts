/**
 * An ask that outlasts the death of the actor's owner.
 * @module
 */
import { delay } from "../async.ts";
import type { Clock } from "../clock.ts";
import { ASK_DEADLINE_MS } from "../limits.ts";
import type { ActorRef, AskOutcome } from "./behaviour.ts";

/** Outlasts an ask that was sent to a dead node just before its actors were taken over, ms. */
const TAKEOVER_MS = 2 * ASK_DEADLINE_MS;
const REPEAT_MS = 100;

/** Sends a message that may be handled twice, and repeats it while no owner answers. */
export async function askIdempotent<Message, Reply>(
  ref: ActorRef<Message, Reply>,
  message: Message,
  { clock }: { readonly clock: Clock },
): Promise<AskOutcome<Reply>> {
  const untilMs = clock.monotonicMs() + TAKEOVER_MS;
  let kind: "busy" | "deadline" = "busy";
  do {
    const outcome = await ref.ask(message);
    if (outcome.kind === "deadline") kind = "deadline";
    else if (outcome.kind !== "busy") return outcome;
    await delay(REPEAT_MS, { clock });
  } while (clock.monotonicMs() < untilMs);
  return { kind };
}

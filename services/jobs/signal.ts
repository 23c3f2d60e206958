/**
 * Signal: sends a job a user's signal, or drops unread ones.
 * @module
 */
import { readJournal } from "../../actors/job/attempt/journal_driver.ts";
import { keyOf, withoutKey } from "../../actors/job/attempt/keys.ts";
import { decodeLine } from "../../actors/job/attempt/step_journal.ts";
import { staleWarning } from "../../actors/job/waits/signal_keys.ts";
import { unanswered } from "../../runtime/actor/unanswered.ts";
import { sha256 } from "../../runtime/builtin_module_driver.ts";
import { reportIfBug } from "../../runtime/caught_bug.ts";
import type { ActorId } from "../../runtime/ids.ts";
import type { ActorSystem } from "../../runtime/system/actor_system.ts";
import { ifReadable } from "../../runtime/unreadable.ts";
import { askJob } from "./ask_job.ts";
import type { DropOutcome, SignalChoice, SignalOutcome, SignalRequest } from "./service.ts";
import { isJobId } from "./submit/job_ids.ts";

export async function sendSignal(
  system: Pick<ActorSystem, "ref" | "readAll" | "journal">,
  id: string,
  { name, body, key, waitKey, onBehalfOf }: SignalRequest,
): Promise<SignalOutcome> {
  if (!isJobId(id)) return { kind: "missing" };
  const request = waitKey === undefined ? body : `${body}\n${waitKey}`;
  const outcome = await askJob(system, id, {
    kind: "signal",
    name,
    body,
    ...(waitKey !== undefined && { waitKey }),
    strict: true,
    ...(key !== null &&
      { idempotency: { key: hash(`${name} ${key}`, 14), request: hash(request, 6) } }),
    ...(onBehalfOf && { onBehalfOf }),
  });
  if (outcome.kind !== "replied") return unanswered(outcome);
  const { reply } = outcome;
  if (reply.kind === "refused" || reply.kind === "missing") return reply;
  const { repeated, lookIn, crowded, notTaken: said } = reply.kind === "done" ? reply : {};
  if (repeated) return { kind: "repeated" };
  const isStale = lookIn !== undefined && waitKey !== undefined &&
    await hasEnded(system, { id, stream: lookIn }, { name, key: waitKey });
  const notTaken = isStale ? staleWarning(name, waitKey) : said;
  return {
    kind: "accepted",
    ...(notTaken && { notTaken }),
    ...(crowded && { crowded }),
  };
}

/** Tells whether this history has an ended wait for the signal. The signal is stored, so a failure to read only costs the warning. */
async function hasEnded(
  system: Pick<ActorSystem, "journal">,
  history: { readonly id: ActorId; readonly stream: string },
  { name, key }: { readonly name: string; readonly key: string },
): Promise<boolean> {
  try {
    for await (const { text } of readJournal(system, history)) {
      const line = ifReadable(() => decodeLine(text));
      const wait = line && "wait" in line ? line.wait : undefined;
      if (wait?.signal === name && withoutKey(wait.name) === name && keyOf(wait.name) === key) {
        return true;
      }
    }
  } catch (error) {
    reportIfBug(error);
  }
  return false;
}

export async function dropSignals(
  system: Pick<ActorSystem, "ref" | "readAll">,
  id: string,
  choice: SignalChoice,
): Promise<DropOutcome> {
  if (!isJobId(id)) return { kind: "missing" };
  const outcome = await askJob(system, id, { kind: "drop-signals", ...choice });
  if (outcome.kind !== "replied") return unanswered(outcome);
  const { reply } = outcome;
  if (reply.kind === "refused" || reply.kind === "missing") return reply;
  return { kind: "dropped", count: reply.kind === "done" ? reply.dropped ?? 0 : 0 };
}

/** Short, because a job keeps them in its head; it has 2,000 at most. */
function hash(text: string, chars: number): string {
  return sha256(text, "base64url").slice(0, chars);
}

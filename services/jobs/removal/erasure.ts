/**
 * Erasure: has an upfront flow delete what it keeps of jobs that are about to be purged.
 *
 * The flow's reducer can't read its journals, so the lines that stay are read here and sent to it. The jobs are deleted
 * afterwards, so an erasure that breaks off is finished by repeating the purge.
 * Not here: the flow's side (actors/flow/upfront/erasure.ts).
 * @module
 */
import { decodeFlow, FLOW_KIND } from "../../../actors/flow/codec.ts";
import { flowActorId } from "../../../actors/flow/ids.ts";
import type { FlowMessage, FlowReply } from "../../../actors/flow/messages.ts";
import { linesToMove } from "../../../actors/flow/upfront/erasure.ts";
import { placeOfLine } from "../../../actors/flow/upfront/outcomes.ts";
import { Fault } from "../../../runtime/fault.ts";
import type { ActorId } from "../../../runtime/ids.ts";
import type { ActorSystem } from "../../../runtime/system/actor_system.ts";

/** A message ends with the line that reaches one of these. */
const MOVED_LINES_MAX = 200;
const MOVED_CHARS_MAX = 1024 * 1024;

type System = Pick<ActorSystem, "ref" | "journal">;

/** Rejects with `Fault`. */
export async function eraseInFlow(
  system: System,
  flowId: string,
  jobIds: readonly ActorId[],
): Promise<void> {
  const id = flowActorId(flowId);
  for (let message: FlowMessage = { kind: "erase", jobIds };;) {
    const outcome = await system.ref<FlowMessage, FlowReply>(FLOW_KIND, id).ask(message);
    if (outcome.kind === "missing") return;
    if (outcome.kind !== "replied") {
      throw new Fault("flow.erase", "unavailable", { message: `${id}: ${outcome.kind}` });
    }
    const left = linesToMove(decodeFlow(outcome.snapshot));
    if (left.length === 0) return;
    message = await movingOf(system, id, left);
  }
}

async function movingOf(
  system: System,
  id: ActorId,
  left: ReturnType<typeof linesToMove>,
): Promise<FlowMessage> {
  const lines = [];
  let chars = 0;
  for (const { node, line } of left.slice(0, MOVED_LINES_MAX)) {
    // If it is gone, another purge has moved it, and the flow ignores this copy.
    const [{ text = "null" } = {}] = await system.journal({ id, ...placeOfLine(line), limit: 1 });
    lines.push({ node, line, text });
    if ((chars += text.length) >= MOVED_CHARS_MAX) break;
  }
  return { kind: "move-outcomes", lines };
}

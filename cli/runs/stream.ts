/**
 * Stream: `stream ID`: what a job's steps emit, until the job is over.
 *
 * Intuition: text that a pipe has got can't be taken back. So a pipe gets the text at the job's end, without that of
 * failed tries, while a person sees it at once and is told when some of it no longer counts.
 *
 * Exit code: 0 when the job has completed, 1 when it ended otherwise.
 * @module
 */
import { keptAfter, type StreamChunk } from "../../sdk/typescript/client/job_stream.ts";
import { stringifyValue } from "../../runtime/json/values.ts";
import { isFinal } from "../../sdk/typescript/client/shapes.ts";
import { EXIT, type RunProgram } from "../command.ts";
import { connect } from "../connection.ts";
import type { World } from "../world.ts";

const HELD = "the text follows when the job has ended, because a pipe can't take back that of a " +
  "failed try. Use --json to get each event at once";

/** Follows the stream of the job that the operand names. One event per line with `--json`. */
export const stream: RunProgram = async (plan, world) => {
  const [id = ""] = plan.operands;
  const events = connect(plan, world).job(id).stream();
  let state = "";
  if (plan.json) {
    for await (const event of events) {
      world.print(stringifyValue(event));
      if (event.type === "end") state = event.state;
    }
    return state === "completed" ? EXIT.done : EXIT.refused;
  }

  let held = "";
  const text = new ChunkText(world.write ?? ((more) => held += more));
  let kept: StreamChunk[] = [];
  let isLive: boolean | undefined;
  try {
    for await (const event of events) {
      if (isLive === undefined) {
        const isOver = "state" in event && isFinal(event.state);
        isLive = world.write !== null && !isOver;
        if (!isLive && !isOver) world.complain(HELD);
      }
      const before = kept.length;
      kept = keptAfter(kept, event);
      if (event.type === "end") state = event.state;
      if (isLive && event.type === "chunk") text.add(event);
      if (isLive && event.type === "discard" && kept.length < before) {
        text.endLine();
        const what = event.step === null ? "all text" : `the text of step "${event.step}"`;
        world.complain(`discarded: ${what} so far`);
      }
    }
    for (const chunk of isLive ? [] : kept) text.add(chunk);
  } finally {
    text.endLine();
  }
  if (held !== "") world.print(held.slice(0, -1));
  return outcome(id, { state, isEmpty: kept.length === 0 }, world);
};

function outcome(
  id: string,
  { state, isEmpty }: { state: string; isEmpty: boolean },
  world: World,
) {
  if (state !== "completed") {
    world.complain(
      `job ${id} has ${state === "failed" ? "failed" : "been cancelled"}: see orrery get ${id}`,
    );
    return EXIT.refused;
  }
  if (isEmpty) world.complain(`job ${id} has completed, and its stream is empty`);
  return EXIT.done;
}

/** Strings run on, any other value is a line of JSON, and another step begins a new line. */
class ChunkText {
  #step: string | undefined;
  #isInLine = false;
  /** The first half of a character or of a line break, whose second half may be in the next chunk. */
  #half = "";

  constructor(private readonly write: (text: string) => void) {}

  add({ step, value }: StreamChunk): void {
    if (value === "") return;
    if (step !== this.#step || typeof value !== "string") this.endLine();
    this.#step = step;
    const text = this.#half + (typeof value === "string" ? value : `${stringifyValue(value)}\n`);
    this.#half = /[\r\ud800-\udbff]$/.exec(text)?.[0] ?? "";
    this.#isInLine = !text.endsWith("\n");
    this.write(text.slice(0, text.length - this.#half.length));
  }

  endLine(): void {
    if (this.#isInLine) this.write(`${this.#half}\n`);
    this.#isInLine = false;
    this.#half = "";
  }
}

/**
 * JobStream: what the steps of a job emit, for a program that reads it.
 * @module
 */
import type { JobStateName } from "./api_types.ts";
import { follow, type FollowOptions, type ServerEvent } from "./event_source.ts";
import { RefusedError } from "./failures.ts";
import type { Requester } from "./requester.ts";

/** One event of a job's stream. Pass its `eventId` as `after` to go on behind it. */
export type StreamEvent<Value = unknown> =
  | {
    readonly type: "chunk";
    readonly eventId: string;
    readonly step: string;
    readonly value: Value;
  }
  | {
    readonly type: "discard";
    readonly eventId: string;
    /** Drop the chunks of this step that you have so far; null: those of all steps. */
    readonly step: string | null;
  }
  | {
    readonly type: "job";
    readonly eventId?: undefined;
    readonly id: string;
    readonly state: JobStateName;
    readonly attempt: number;
    readonly progress: number | null;
    readonly status?: unknown;
  }
  | { readonly type: "end"; readonly eventId: string; readonly state: JobStateName };

export type StreamChunk<Value = unknown> = Extract<StreamEvent<Value>, { type: "chunk" }>;

const TYPES = ["chunk", "discard", "job", "end"];

/** The events of a job's stream, up to `end`. There are none if `lastEventId` is that of `end`. */
export async function* followStream(
  requester: Requester,
  options: FollowOptions,
): AsyncGenerator<ServerEvent, void> {
  try {
    for await (const event of follow(requester, options)) {
      if (TYPES.includes(event.event)) yield event;
      if (event.event === "end") return;
    }
  } catch (error) {
    if (!(error instanceof RefusedError && error.status === 204)) throw error;
  }
}

/** What is left of `chunks` after the event. It may change that list. */
export function keptAfter<Value>(
  chunks: StreamChunk<Value>[],
  event: StreamEvent<Value>,
): StreamChunk<Value>[] {
  if (event.type === "chunk") chunks.push(event);
  if (event.type !== "discard") return chunks;
  return chunks.filter(({ step }) => event.step !== null && step !== event.step);
}

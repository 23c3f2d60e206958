/**
 * Journals: those that a job may have.
 * @module
 */
import { ITEMS_STREAM } from "./collect/additions.ts";
import { isOpen } from "./collect/list.ts";
import { journalsOfRun } from "./continuing.ts";
import { type JobState, LOG_STREAM } from "./state.ts";
import { pagesStream } from "./stored/pages.ts";
import { journalsOfStream } from "./stream/state.ts";
import { fanOutJournalsOf } from "./waits/state.ts";

/** Nothing reads the journals of a job's earlier runs. */
export function journalsOf({ run, waits, spec, stream, pages }: JobState): string[] {
  return [
    LOG_STREAM,
    ...isOpen(spec) ? [ITEMS_STREAM] : [],
    ...pages === undefined ? [] : [pagesStream(pages)],
    ...journalsOfRun({ run, waits }),
    ...stream === undefined ? [] : journalsOfStream(stream),
    ...waits === undefined ? [] : fanOutJournalsOf(waits),
  ];
}

/**
 * Report: what a command on many jobs has done, or would do, for people.
 * @module
 */
import type { ActionCounts } from "../../sdk/typescript/client/action_counts.ts";
import type { ActionPreview, RefusalGroup } from "../../sdk/typescript/client/api_types.ts";
import { paragraph, table } from "../table.ts";

const UNDOS_SHOWN_MAX = 20;

export function many(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? "" : "s"}`;
}

export function countsLine({ matched, done, refused }: ActionCounts): string {
  return `${matched} matched  ${done} done  ${refused} refused`;
}

/** The counts, and below them why jobs were not changed. */
export function countsText(counts: ActionCounts): string {
  const { refusals = [], spared } = counts;
  const left = spared ? [`${spared} left alone: submitted or ended since the command began`] : [];
  return [countsLine(counts), ...refusals.map(refusalText), ...left].join("\n");
}

function refusalText({ count, reason, example, unanswered }: RefusalGroup): string {
  const own = example && example.reason !== reason ? `: ${example.reason}` : "";
  return paragraph(
    `${count} ${unanswered ? "unanswered" : "refused"}: ${reason}${
      example ? ` (such as ${example.id}${own})` : ""
    }`,
    2,
  );
}

export function previewText(verb: string, preview: ActionPreview): string {
  const { total, states, examples, children, undos, parents } = preview;
  const byState = states.map(({ state, count }) => `${count} ${state}`).join(", ");
  return [
    paragraph(`This would ${verb} ${many(total, "job")}${byState && `: ${byState}`}.`),
    table(
      examples.map(({ id, state, name, payloadStart }) => [id, state, name, payloadStart]),
      ["EXAMPLE", "STATE", "NAME", "PAYLOAD"],
    ),
    children > 0 && `It would also cancel ${many(children, "child job")}.`,
    undos.length > 0 && `It would run ${many(undoCount(preview), "undo")}:`,
    table(
      undos.slice(0, UNDOS_SHOWN_MAX).map(({ count, name, step }) => [String(count), name, step]),
      ["UNDOS", "HANDLER", "STEP TO UNDO"],
    ),
    undos.length > UNDOS_SHOWN_MAX && "and those of further steps",
    parents.length > 0 && paragraph(
      `${many(parents.length, "parent job")}, such as ${
        parents[0]!.id
      }, would fail unless they catch ` +
        `their child's error. That runs ${
          many(parents.reduce((sum, one) => sum + one.undos, 0), "undo")
        } of theirs, and cancels their other children.`,
    ),
  ].filter(Boolean).join("\n");
}

export function undoCount({ undos }: ActionPreview): number {
  return undos.reduce((sum, { count }) => sum + count, 0);
}

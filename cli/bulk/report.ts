/**
 * Report: what a command on many jobs has done, or would do, for people.
 * @module
 */
import type { ActionCounts } from "../../sdk/typescript/client/action_counts.ts";
import type { ActionPreview, RefusalGroup } from "../../sdk/typescript/client/api_types.ts";
import type { JobFilter } from "../../sdk/typescript/client/requests.ts";
import { paragraph, table } from "../table.ts";

const UNDOS_SHOWN_MAX = 20;
const OTHERS_SHOWN_MAX = 20;
/** As many as one command takes. */
const IDS_SHOWN_MAX = 500;

export function many(count: number, word: string): string {
  return `${count} ${word}${count === 1 ? "" : "s"}`;
}

export function countsLine({ matched, done, refused, descendants, preview }: ActionCounts): string {
  const own = `${matched} matched  ${done} done  ${refused} refused`;
  if (descendants === undefined) return own;
  const { total, refused: staying } = descendants;
  return `${own}  descendants: ${total} ${preview ? "to delete" : "deleted"}  ${staying} refused`;
}

/** The counts, and below them why jobs were not changed. */
export function countsText(counts: ActionCounts, { stepBefore }: JobFilter = {}): string {
  const repeat = stepBefore ? "" : " (to repeat it, give a new --rerun-id)";
  const { refusals = [], spared, alreadyRerun, withoutStep, outsidePeriod } = counts;
  const later = refusals.reduce((sum, one) => one.permanent === false ? sum + one.count : sum, 0);
  return [
    countsLine(counts),
    ...refusals.flatMap((group) => [refusalText(group), group.permanent && permanentText(group)]),
    unfinishedText(counts.descendants?.unfinished ?? []),
    ...counts.preview ? [] : otherJobsLines(counts),
    spared && `${spared} left alone: submitted or ended since the command began`,
    alreadyRerun &&
    `${alreadyRerun} left alone: already rerun from that step${repeat}`,
    counts.handled && `${counts.handled} left alone: their parents have handled their errors`,
    withoutStep && `${withoutStep} left alone: they have not run that step`,
    counts.withoutFailedItems &&
    `${counts.withoutFailedItems} left alone: no item of that fan-out has failed`,
    outsidePeriod && `${outsidePeriod} left alone: they ran that step at another time`,
    !counts.preview && later && `Run the command again later for ${many(later, "job")}.`,
  ].filter(Boolean).join("\n");
}

/** The jobs that a command starts or cancels without having selected them. */
export function otherJobsLines(
  { starts = [], cancels = [], preview }: Pick<ActionCounts, "starts" | "cancels" | "preview">,
): string[] {
  const lineOf = (verb: string, ids: readonly string[]) => {
    const more = ids.length > OTHERS_SHOWN_MAX ? " and others, which --json lists" : "";
    const shown = ids.slice(0, OTHERS_SHOWN_MAX).join(", ");
    return paragraph(`${verb} ${many(ids.length, "dependent job")}: ${shown}${more}`, 2);
  };
  return [
    ...starts.length > 0 ? [lineOf(preview ? "It would start" : "This starts", starts)] : [],
    ...cancels.length > 0 ? [lineOf(preview ? "It would cancel" : "Cancelled", cancels)] : [],
  ];
}

function unfinishedText(ids: readonly string[]): string {
  if (ids.length === 0) return "";
  const which = ids.length > IDS_SHOWN_MAX ? `first ${IDS_SHOWN_MAX} ` : "";
  return `To cancel the ${which}unfinished descendants, before you repeat the purge:\n` +
    `  orrery cancel-all --ids ${ids.slice(0, IDS_SHOWN_MAX).join(",")}`;
}

function permanentText({ ids = [] }: RefusalGroup): string {
  const more = ids.length > IDS_SHOWN_MAX ? " and others, which --json lists" : "";
  const which = ids.length > 0 ? `: ${ids.slice(0, IDS_SHOWN_MAX).join(",")}${more}` : ".";
  return `  A repetition won't cure this${which}`;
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
  const { total, states, examples, children, undos, parents, rerun = [] } = preview;
  const byState = states.map(({ state, count }) => `${count} ${state}`).join(", ");
  return [
    paragraph(`This would ${verb} ${many(total, "job")}${byState && `: ${byState}`}.`),
    table(
      examples.map(({ id, state, name, payloadStart }) => [id, state, name, payloadStart]),
      ["EXAMPLE", "STATE", "NAME", "PAYLOAD"],
    ),
    table(
      rerun.map(({ count, name, description }) => [String(count), name, description]),
      ["COUNT", "NAME", "WHAT HAPPENS"],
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

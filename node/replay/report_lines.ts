/**
 * The report of a trial replay for a terminal, grouped by handler and message.
 * @module
 */
import type { ReplayReport } from "../../sdk/typescript/trial/report.ts";

const IDS_SHOWN = 5;

export function reportLines({ replayed, strayed, warned, skipped }: ReplayReport): string[] {
  return [
    ...groupLines(
      "Would stray",
      strayed.map((job) => ({ ...job, text: `${job.error.name}: ${job.error.message}` })),
    ),
    ...groupLines("Warning", warned.map((job) => ({ ...job, text: job.warning }))),
    ...groupLines("Skipped", skipped.map((job) => ({ ...job, text: job.reason }))),
    `Replayed: ${replayed}. Would stray: ${strayed.length}. Warnings: ${warned.length}. Skipped: ${skipped.length}.`,
  ].map((line) => line.replace(/\p{Cc}/gu, " "));
}

function groupLines(
  title: string,
  jobs: readonly { id: string; handler: string; text: string }[],
): string[] {
  const groups = Map.groupBy(
    jobs,
    ({ handler, text }) => `${handler} ${text.replace(/ \[key .*?\]"/gs, '"')}`,
  );
  return [...groups.values()].flatMap((group) => {
    const { handler, text } = group[0]!;
    const ids = group.slice(0, IDS_SHOWN).map(({ id }) => id).join(", ");
    const more = group.length > IDS_SHOWN ? ` and ${group.length - IDS_SHOWN} more` : "";
    const count = group.length === 1 ? "1 job" : `${group.length} jobs`;
    return [`${title}: ${count} of ${handler}`, `  ${text}`, `  ${ids}${more}`, ""];
  });
}

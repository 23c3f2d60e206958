/**
 * Tables: the manual's tables of commands, metrics and log events, as Markdown.
 * @module
 */
import { SECTIONS } from "../../cli/commands.ts";
import { LOG_EVENTS } from "../../node/log_events.ts";
import { everyMetric, labelsOf } from "../../node/metrics/testing/every_metric.ts";

type Row = readonly string[];

/** From the same data as `orrery help all`. */
export function commandTables(): string {
  return SECTIONS.map(({ title, commands }) => {
    const rows = Object.entries(commands).map(([name, { takes, summary }]) => [
      code(takes === undefined ? name : `${name} ${takes}`),
      summary,
    ]);
    return `## ${title}\n\n${table(["command", "what it does"], rows)}`;
  }).join("\n\n");
}

/** From a scrape, so a metric's meaning is its help text. */
export async function metricTable(): Promise<string> {
  const rows = [...(await everyMetric()).values()].map((metric) => [
    code(metric.name),
    metric.type,
    labelsOf(metric).map(code).join(", "),
    metric.help,
  ]);
  return table(["Metric", "Type", "Labels", "Meaning"], rows);
}

export function logEventTables(): string {
  return Object.entries(LOG_EVENTS).map(([title, events]) => {
    const rows = Object.entries(events).map(([event, meaning]) => [code(event), meaning]);
    return `### ${title}\n\n${table([code("event.action"), "meaning"], rows)}`;
  }).join("\n\n");
}

function table(head: Row, rows: readonly Row[]): string {
  return [head, head.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |`)
    .join("\n");
}

function code(text: string): string {
  return `\`${text}\``;
}

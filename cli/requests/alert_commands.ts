/**
 * AlertCommands: what the command line can do about alerts.
 * @module
 */
import { type Answer, type Commands, jsonBody, queryText } from "../command.ts";
import { card, pageText, table } from "../table.ts";

/** The commands by their names. */
export const ALERT_COMMANDS: Commands = {
  "alerts": {
    summary: "list incidents, including resolved ones",
    examples: ["alerts --status firing"],
    options: ["status", "limit", "cursor"],
    request: (_, { status, limit, cursor }) => ({
      path: `/alerts${queryText({ status, limit, cursor })}`,
      show: ({ alerts, cursor }) =>
        pageText(table((alerts as Answer[]).map(alertRow), ALERT_COLUMNS), cursor),
    }),
  },
  "alert counts": {
    summary: "count this node's alert events by kind",
    examples: ["alert counts"],
    request: () => ({ path: "/alerts/counts", show: ({ raised }) => card(raised as Answer) }),
  },
  "alert get": {
    takes: "ID",
    summary: "show an incident",
    examples: ["alert get 3f2a"],
    request: ([id]) => ({ path: alert(id), show: card }),
  },
  "alert silence": {
    takes: "ID",
    summary: "mute an incident for a while; its resolution is still sent",
    examples: ["alert silence 3f2a --for 2h --note 'known, being repaired'"],
    options: ["for", "note"],
    request: ([id], { for: span, note }) => ({
      method: "POST",
      path: `${alert(id)}/silence`,
      ...jsonBody({ for: span ?? "1h", ...(note !== undefined && { note }) }),
      show: (answer) => alertRow(answer).join("  "),
    }),
  },
  "alert close": {
    takes: "ID",
    summary: "resolve an incident manually",
    examples: ["alert close 3f2a --note 'the node was removed'"],
    options: ["note"],
    request: ([id], { note }) => ({
      method: "POST",
      path: `${alert(id)}/close`,
      ...(note !== undefined && jsonBody({ note })),
      show: (answer) => alertRow(answer).join("  "),
    }),
  },
  "alert test": {
    takes: "CHANNEL",
    summary: "send a test alert to a channel and wait for the result",
    examples: ["alert test ops"],
    request: ([channel]) => ({
      method: "POST",
      path: "/alerts/test",
      ...jsonBody({ channel }),
      show: testText,
      failed: ({ delivered }) => delivered !== true,
    }),
  },
};

const ALERT_COLUMNS = ["ID", "STATUS", "KIND", "OF", "COUNT", "SILENT", "LAST"];

function alert(id = ""): string {
  return `/alerts/${encodeURIComponent(id)}`;
}

function alertRow({ id, status, kind, labels, count, last, silence }: Answer): string[] {
  const named = Object.entries(labels as Record<string, string>)
    .map(([name, value]) => `${name}=${value}`).join(" ");
  const { message } = (last ?? {}) as { readonly message?: string };
  const silent = silence === null ? "" : `silenced until ${(silence as Answer)["until"]}`;
  return [...[id, status, kind, named, count].map(String), silent, message ?? ""];
}

function testText({ delivered, state, error, jobId }: Answer): string {
  if (delivered === true) return "delivered";
  const why = error === null ? "" : `: ${(error as Answer)["message"]}`;
  return `not delivered; job ${jobId} is ${state}${why}`;
}

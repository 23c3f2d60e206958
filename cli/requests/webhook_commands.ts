/**
 * WebhookCommands: what the command line can do about webhooks.
 * @module
 */
import { FILTER_MEANINGS } from "../arguments/job_filter.ts";
import { lenientRange } from "../arguments/time_range.ts";
import { type Answer, type Command, type Commands, jsonBody, type Values } from "../command.ts";
import { card, table } from "../table.ts";
import type { ReadText } from "../world.ts";

const plain = (verb: string, summary: string): Command => ({
  takes: "ID",
  summary,
  examples: [`webhook ${verb} billing`],
  request: ([id]) => ({ method: "POST", path: `${webhook(id)}/${verb}`, show: line }),
});

const SETTINGS = {
  options: [
    ...["states", "queues", "names", "tag", "progress", "batch", "description"],
    ...["secret", "secret-env", "secret-file"],
  ],
  meanings: { tag: "only jobs with this tag", batch: "maximum events per request" },
} as const;

/** The commands by their names. */
export const WEBHOOK_COMMANDS: Commands = {
  "webhooks": {
    summary: "list webhooks and their delivery status",
    examples: ["webhooks"],
    request: () => ({
      path: "/webhooks",
      show: ({ webhooks }) => table((webhooks as Answer[]).map(row), COLUMNS),
    }),
  },
  "webhook create": {
    takes: "ID URL",
    summary: "send job events to a URL; prints the signing secret once",
    examples: ["webhook create billing https://example.com/in --states completed,failed"],
    ...SETTINGS,
    request: ([id, url], values, readText) => ({
      method: "POST",
      path: "/webhook",
      ...jsonBody({ id, url, ...settingsOf(values, readText) }),
      show: ({ signingSecret, ...rest }) =>
        signingSecret === null ? line(rest) : `${line(rest)}\n${signingSecret}`,
    }),
  },
  "webhook put": {
    takes: "ID URL",
    summary: "replace a webhook's settings; keeps the secret unless you give one",
    examples: ["webhook put billing https://example.com/in --states failed"],
    ...SETTINGS,
    request: ([id, url], values, readText) => ({
      method: "PUT",
      path: webhook(id),
      show: line,
      ...jsonBody({ url, ...settingsOf(values, readText) }),
    }),
  },
  "webhook get": {
    takes: "ID",
    summary: "show a webhook",
    examples: ["webhook get billing"],
    request: ([id]) => ({ path: webhook(id), show: card }),
  },
  "webhook test": {
    takes: "ID",
    summary: "send a test event and show the result",
    examples: ["webhook test billing"],
    request: ([id]) => ({
      method: "POST",
      path: `${webhook(id)}/test`,
      show: ({ delivered, error }) => delivered === true ? "delivered" : `not delivered: ${error}`,
      failed: ({ delivered }) => delivered !== true,
    }),
  },
  "webhook pause": plain("pause", "pause delivery; events are kept until you resume"),
  "webhook resume": plain("resume", "resume delivery, starting with the waiting events"),
  "webhook replay": {
    takes: "ID",
    summary: "replay events from an earlier point, or skip ahead",
    examples: ["webhook replay billing --from 2027-01-01T00:00:00Z"],
    options: ["from", "timezone", "sequence", "dry-run"],
    meanings: {
      from: "start at the first event since: 2h (ago), yesterday, a date or a time",
      timezone: FILTER_MEANINGS.timezone,
      "dry-run": "only warn of the waiting events that would be skipped",
    },
    request: ([id], values) => {
      const { from, notes } = lenientRange(values);
      return {
        method: "POST",
        path: `${webhook(id)}/replay`,
        show: line,
        notes,
        ...jsonBody({
          from,
          sequence: values.sequence && Number(values.sequence),
          dryRun: values["dry-run"],
        }),
      };
    },
  },
  "webhook delete": {
    takes: "ID",
    summary: "delete a webhook",
    examples: ["webhook delete billing"],
    request: ([id]) => ({ method: "DELETE", path: webhook(id), show: line }),
  },
};

const COLUMNS = ["ID", "STATUS", "URL", "WAITING", "LAST ERROR"];

function webhook(id = ""): string {
  return `/webhook/${encodeURIComponent(id)}`;
}

function settingsOf(values: Values, readText: ReadText): Record<string, unknown> {
  const { states, queues, names, tag = [], batch, progress, description, secret } = values;
  if (secret !== undefined && !/^(@|-$)/.test(secret)) {
    throw new Error(
      "--secret takes @FILE or -, because other users of this machine can see arguments",
    );
  }
  return {
    states: listed(states),
    queues: listed(queues),
    names: listed(names),
    tags: tag,
    progress,
    description,
    batch: batch && Number(batch),
    secret: secret && readText(secret.replace(/^@/, "")).trim(),
    secretEnv: values["secret-env"],
    secretFile: values["secret-file"],
  };
}

function listed(given: string | undefined): readonly string[] {
  return given === undefined ? [] : given.split(",");
}

function line(answer: Answer): string {
  return row(answer).join("  ").trimEnd();
}

function row({ id, status, url, waiting, lost, lastError }: Answer): string[] {
  const gone = lost === 0 ? "" : `, ${lost} lost`;
  const { message = "" } = (lastError ?? {}) as { readonly message?: string };
  return [String(id), String(status), String(url), `${waiting} waiting${gone}`, message];
}

/**
 * AlertSettingsCommands: the rules and channels of alerts on the command line.
 * @module
 */
import { type Answer, type Commands, jsonBody, readJson, type RequestCommand } from "../command.ts";
import { table } from "../table.ts";

const KINDS = {
  rule: {
    columns: ["NAME", "SOURCE", "CHANNELS", "ON"],
    row: ({ name, source, channels, on }: Answer) => [name, source, channels, on].map(String),
    example: `failed '{"on":["job.failed"],"channels":["chat"]}'`,
  },
  channel: {
    columns: ["NAME", "SOURCE", "TYPE", "TO", "LAST ERROR"],
    row: ({ name, source, type, host, to, lastError }: Answer) =>
      [name, source, type, to ?? host ?? "-", (lastError as Answer | null)?.["message"] ?? ""].map(
        String,
      ),
    example: `chat '{"type":"slack","url":"https://hooks.slack.com/services/T0/B0/x"}'`,
  },
};

/** The commands by their names. */
export const ALERT_SETTINGS_COMMANDS: Commands = {
  ...commandsOf("channel"),
  ...commandsOf("rule"),
};

function commandsOf(what: keyof typeof KINDS): Record<string, RequestCommand> {
  const { columns, row, example } = KINDS[what];
  const pathOf = (name = "") => `/alerts/${what}s/${encodeURIComponent(name)}`;
  return {
    [`${what}s`]: {
      summary: `list alert ${what}s`,
      examples: [`${what}s`],
      request: () => ({
        path: `/alerts/${what}s`,
        show: (answer) => table((answer[`${what}s`] as Answer[]).map(row), columns),
      }),
    },
    [`${what} put`]: {
      takes: "NAME JSON",
      summary: `create or change a ${what}; JSON may be @FILE or - (stdin)`,
      examples: [`${what} put ${example}`],
      request: ([name, json = ""], _, readText) => ({
        method: "PUT",
        path: pathOf(name),
        ...jsonBody(unquoted(what, () => readJson(what, json, readText))),
        show: (answer) => row(answer).join("  "),
      }),
    },
    [`${what} delete`]: {
      takes: "NAME",
      summary: `delete a ${what}`,
      examples: [`${what} delete old`],
      request: ([name]) => ({
        method: "DELETE",
        path: pathOf(name),
        show: ({ name }) => `${name}  deleted`,
      }),
    },
  };
}

/** A parser's message quotes its text, which for a channel is secret. */
function unquoted(what: keyof typeof KINDS, read: () => unknown): unknown {
  try {
    return read();
  } catch (error) {
    throw what === "rule" ? error : new Error("the channel is not JSON, or its file can't be read");
  }
}

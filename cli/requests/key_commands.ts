/**
 * KeyCommands: what the command line can do about the API keys that nodes keep in their store.
 *
 * Not here: keys of the configuration (offline/key_command.ts).
 * @module
 */
import {
  type Answer,
  type Commands,
  EXIT,
  given,
  jsonBody,
  optionalNumber,
  orNull,
  type RunProgram,
  type Values,
} from "../command.ts";
import type { OptionName } from "../options.ts";
import { card, table } from "../table.ts";

const GRANT: readonly OptionName[] = [
  ...["scopes", "namespaces", "expires", "rate", "handlers", "queue", "waiting-max"] as const,
  ...["burst", "audit-reads"] as const,
];
const MEANINGS = {
  expires: "when the key expires: 90d or a time; none: never",
  rate: "request rate limit, such as 100/1s; none: no limit",
  queue: "default queue for jobs submitted with this key",
  "waiting-max": "reject the key's submissions once this many jobs are waiting; none: no limit",
};

/** The commands by their names. */
export const KEY_COMMANDS: Commands = {
  "keys": {
    summary: "list the API keys, and when each was last used",
    examples: ["keys"],
    request: () => ({
      path: "/keys",
      show: ({ keys, usesSince }) => {
        const rows = (keys as Answer[]).map(row);
        if (rows.length === 0) return "There are no keys.";
        return `${table(rows, COLUMNS)}\n\nKey usage has been tracked since ${usesSince}. ` +
          "Uses on a node that has stopped are forgotten.";
      },
    }),
  },
  "whoami": {
    summary: "show the current API key's name and permissions",
    examples: ["whoami"],
    request: () => ({ path: "/me", show: card }),
  },
  "key add": {
    takes: "NAME",
    summary: "create an API key, valid on all nodes at once; it is printed only once",
    examples: [
      "key add ci --scopes read,write --namespaces billing --expires 90d",
      "key add support --scopes observe",
    ],
    options: GRANT,
    meanings: MEANINGS,
    request: ([name], values) => ({
      method: "POST",
      path: "/key",
      ...jsonBody({ name, ...grantOf(values) }),
      show: ({ key }) => String(key),
      next: () => ({ operands: [], run: tellOnce }),
    }),
  },
  "key change": {
    takes: "NAME",
    summary: "change a key's permissions, limits or expiry",
    examples: ["key change ci --scopes read --expires 7d"],
    options: GRANT,
    meanings: MEANINGS,
    request: ([name], values) => {
      const changes = grantOf(values);
      if (Object.keys(changes).length === 0) {
        throw new Error("key change needs at least one option to change");
      }
      return { method: "PUT", path: key(name), ...jsonBody(changes), show: line };
    },
  },
  "key revoke": {
    takes: "NAME",
    summary: "revoke a key on all nodes and close its sessions and streams",
    examples: ["key revoke ci"],
    request: ([name]) => ({ method: "DELETE", path: key(name), show: () => `${name}  revoked` }),
  },
};

/** Beside the key, so that stdout can go into a key file. */
const tellOnce: RunProgram = ({ json }, world) => {
  if (!json) world.complain("Save this key now: it is not stored and can't be shown again.");
  return Promise.resolve(EXIT.done);
};

const COLUMNS = ["NAME", "FROM", "SCOPES", "NAMESPACES", "EXPIRES", "LAST USED"];

/** URLs drop `.` and `..`. */
function key(name = ""): string {
  return `/key/${encodeURIComponent(name.replace(/^\.\.?$/, "~$&"))}`;
}

/** The API says what is wrong with names and spans. */
function grantOf(values: Values): Record<string, unknown> {
  const { scopes, namespaces, expires, rate, handlers, queue } = values;
  const [requests, per] = rate?.split("/") ?? [];
  const burst = optionalNumber("burst", values.burst);
  if (burst !== undefined && !orNull(rate)) throw new Error("--burst needs --rate");
  const waitingMax = orNull(values["waiting-max"]);
  return given({
    scopes: listed(scopes),
    namespaces: listed(namespaces),
    handlers: listed(handlers),
    expires: orNull(expires),
    queue,
    auditReads: values["audit-reads"],
    rate: orNull(rate) && { requests: Number(requests), ...given({ per, burst }) },
    waitingMax: waitingMax && Number(waitingMax),
  });
}

function listed(text: string | undefined): readonly string[] | undefined {
  return text?.split(",").map((part) => part.trim());
}

function line(answer: Answer): string {
  return row(answer).join("  ");
}

function row({ name, source, scopes, namespaces, expires, lastUsedAt }: Answer): string[] {
  const all = (namespaces as readonly string[] | null)?.join(",") ?? "all";
  return [
    ...[String(name), String(source), (scopes as readonly string[]).join(","), all],
    ...[String(expires ?? "never"), String(lastUsedAt ?? "-")],
  ];
}

/**
 * KeyCommand: `key create`: a new API key, and the line with its hash for `security.keys`.
 *
 * The key is printed once and kept nowhere.
 * @module
 */
import { EXIT, type ProgramCommand, type Values } from "../command.ts";
import type { World } from "../world.ts";
import { type Scope, SCOPES, unclearScopes } from "../../services/access/permissions.ts";
import { hashOfKey, newKeyText } from "../../services/keys/key_ring.ts";
import { parseDuration } from "../../runtime/duration.ts";
import { parseInstant } from "../../runtime/instant.ts";

const NAME = /^[A-Za-z0-9._-]{1,100}$/;
const NAMESPACE = /^[A-Za-z0-9][A-Za-z0-9._:-]{0,99}$/;
const RATE = /^([1-9]\d{0,5})\/(\S+)$/;

/** The command. */
export const KEY_COMMAND: ProgramCommand = {
  summary: "generate an API key and its entry for security.keys (works offline)",
  options: ["name", "scopes", "namespaces", "expires", "rate"],
  meanings: {
    name: "name of the key, as shown in the audit log",
    rate: "request rate limit, such as 100/1s",
  },
  examples: ["key create --name ci --scopes read,write --expires 90d"],
  run: ({ values, json }, world) => {
    const { key, entry } = newApiKey(values, world);
    world.print(
      json
        ? JSON.stringify({ key, entry })
        : `${key}\n\nSave this key now: it is not stored and can't be shown again. Add this to ` +
          `security.keys in cluster.json:\n\n${JSON.stringify(entry)}`,
    );
    return Promise.resolve(EXIT.done);
  },
};

function newApiKey(
  { name, scopes, namespaces, expires, rate }: Values,
  { wallMs, randomBytes }: World,
) {
  const key = newKeyText(randomBytes);
  const entry = {
    name: readName(name),
    sha256: hashOfKey(key),
    scopes: readScopes(scopes),
    ...(namespaces !== undefined && {
      namespaces: readList("namespaces", namespaces, (one) => NAMESPACE.test(one)),
    }),
    ...(expires !== undefined && { expires: readExpiry(expires, wallMs()) }),
    ...(rate !== undefined && { rate: readRate(rate) }),
  };
  return { key, entry };
}

function readName(name: string | undefined): string {
  if (name !== undefined && NAME.test(name)) return name;
  throw new Error("--name takes 1 to 100 characters from A-Z a-z 0-9 . _ -");
}

function readScopes(given: string | undefined): readonly string[] {
  const scopes = readList("scopes", given, (scope) => SCOPES.some((known) => known === scope));
  const why = unclearScopes(scopes as readonly Scope[]);
  if (why !== null) throw new Error(`--scopes: ${why}`);
  return scopes;
}

function readList(
  option: string,
  given: string | undefined,
  isOne: (part: string) => boolean,
): readonly string[] {
  const parts = (given ?? "").split(",").map((part) => part.trim());
  if (parts.every(isOne)) return [...new Set(parts)];
  throw new Error(
    option === "scopes"
      ? `--scopes takes ${SCOPES.join(", ")}, separated by commas`
      : `--${option} takes queue names, separated by commas`,
  );
}

/** A span from now on, or a moment to come. */
function readExpiry(given: string, nowMs: number): string {
  const spanMs = parseDuration(given);
  const ms = spanMs === undefined ? parseInstant(given) : nowMs + spanMs;
  if (ms === undefined || ms <= nowMs) {
    throw new Error(
      "--expires takes a duration such as 90d, or a future time such as 2030-01-01T00:00:00Z",
    );
  }
  return new Date(ms).toISOString();
}

function readRate(given: string): { readonly requests: number; readonly per: string } {
  const [, requests, per = ""] = RATE.exec(given) ?? [];
  const perMs = parseDuration(per);
  if (requests === undefined || perMs === undefined || perMs < 1) {
    throw new Error("--rate takes requests per interval, such as 100/1s");
  }
  return { requests: Number(requests), per };
}

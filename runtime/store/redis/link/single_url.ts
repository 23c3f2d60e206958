/**
 * SingleUrl: checks the URL of one server, which the client reads.
 *
 * Intuition: the client takes any parameter for an option, skips what it doesn't know, and makes database 0 of a word.
 * So it gets only URLs that it obeys in full. No message holds text that may belong to a password (redis.RS2).
 * @module
 */
import { Fault } from "../../../fault.ts";

const ENCODE_ADVICE = "write characters such as / ? # @ % in the password as %2F %3F %23 %40 %25";

/** The parameters, each with its possible values if there are few. */
const PARAMETERS: Readonly<Record<string, readonly string[] | null>> = {
  db: null,
  username: null,
  password: null,
  host: null,
  port: null,
  path: null,
  family: ["0", "4", "6"],
  keyPrefix: null,
  connectionName: null,
  ssl: ["true", "false"],
  // The client has the authorities of these two.
  tls: ["true", "false", "RedisCloudFixed", "RedisCloudFlexible"],
};

/** The URL for the client; throws a `mismatch` Fault (`store.open`). */
export function checkedSingleUrl(text: string): string {
  const url = new URL(text);
  const { searchParams: given } = url;
  const { password: _, ...others } = Object.fromEntries(given);
  // Then what looks like a path or a parameter may be the rest of a password.
  if (url.hash || `${url.pathname}${Object.entries(others)}`.includes("@")) {
    throw invalid(`has a # or a misplaced @; ${ENCODE_ADVICE}`);
  }
  if (url.hostname.includes(",")) {
    throw invalid("has several hosts: use redis-sentinel://… or redis-cluster://… for those");
  }
  for (const name of given.keys()) checkParameter(name, given.getAll(name));
  checkDatabase(url);
  checkNothingTwice(url);
  for (const name of ["ssl", "tls"]) {
    const value = given.get(name);
    if (value !== null && (value === "false") === (url.protocol === "rediss:")) {
      throw invalid(
        `has ${name}=${value}, which contradicts ${url.protocol}//: remove the parameter, and ` +
          "begin it with rediss:// for TLS, or with redis:// for none",
      );
    }
    // The scheme says the same, and the client takes any text for true.
    if (value === "true" || value === "false") given.delete(name);
  }
  return url.href;
}

function checkParameter(name: string, values: readonly string[]): void {
  if (!Object.hasOwn(PARAMETERS, name)) throw unknownParameter(name, Object.keys(PARAMETERS));
  if (values.length > 1) throw invalid(`has ${name} more than once: keep the last`);
  const possible = PARAMETERS[name];
  if (possible && !possible.includes(values[0]!)) {
    throw invalid(`needs one of ${possible.join(", ")} for ${name}`);
  }
}

function checkDatabase({ pathname, searchParams }: URL): void {
  const db = pathname.slice(1) || (searchParams.get("db") ?? "0");
  if (/^\d+\/?$/.test(db)) return;
  const used = Math.max(0, Number.parseInt(db, 10) || 0);
  throw invalid(
    `has a database that is no number, but Redis only numbers them: write /${used} to keep the ` +
      "jobs that nodes have stored with this URL, or another number for a store of its own",
  );
}

/** The client prefers the address to a parameter. */
function checkNothingTwice(url: URL): void {
  const { searchParams: given, username, password, hostname: host, port } = url;
  try {
    decodeURIComponent(`${username}:${password}`);
  } catch {
    throw invalid(`has a % that begins no escape; ${ENCODE_ADVICE}`);
  }
  if ((username || password) && (given.has("username") || given.has("password"))) {
    throw invalid("has credentials both before its @ and as a parameter: remove the parameter");
  }
  const db = url.pathname.replaceAll("/", "");
  for (const [name, value] of Object.entries({ host, port, db })) {
    if (value && (given.get(name) ?? value) !== value) {
      throw invalid(`sets ${name} twice: remove the parameter`);
    }
  }
}

/** `known`: the parameters that this kind of URL takes. */
export function unknownParameter(name: string, known: readonly string[]): Fault {
  const which = /^[a-z_]{1,40}$/i.test(name) ? `the parameter ${name}` : "a parameter";
  const advice = /ssl|tls/i.test(name)
    ? "for TLS, begin the URL with rediss, and name certificates in store.tls"
    : `it takes ${known.join(", ") || "none"}`;
  return invalid(`has ${which}, which Orrery doesn't take: remove it; ${advice}`);
}

function invalid(problem: string): Fault {
  return new Fault("store.open", "mismatch", { message: `the store's URL ${problem}` });
}

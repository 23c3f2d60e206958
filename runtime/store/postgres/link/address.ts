/**
 * Address: what a PostgreSQL URL says. It is libpq's form, with `schema` as a further parameter:
 *
 *     postgres://USER:PASSWORD@HOST:PORT,HOST:PORT/DATABASE?sslmode=verify-full&schema=orrery
 *
 * A parameter that would have no effect is refused. No message quotes the URL, because it may hold a password.
 * @module
 */
import { Fault } from "../../../fault.ts";
import { CONNECT_MS } from "../limits.ts";

const SSL_MODES = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] as const;
const BINDINGS = ["disable", "prefer", "require"];
/** What `ssl` and `sslmode` mean to node-postgres, whose URLs and variables an application may share with a node. */
const SSL_SYNONYMS = new Map([["true", "verify-full"], ["false", "disable"], [
  "no-verify",
  "require",
]]);
const KEEP_ALIVE_MS = 30_000;

/** A host name, an IP address, or the folder of a Unix socket. */
export interface Host {
  readonly host: string;
  readonly port: number;
}

/** What is undefined here comes from libpq's variables, such as `PGPASSWORD`, or has libpq's default. */
export interface Address {
  readonly hosts: readonly Host[];
  readonly user: string | undefined;
  readonly password: string | undefined;
  readonly database: string | undefined;
  readonly schema: string;
  readonly sslMode: typeof SSL_MODES[number] | undefined;
  /** A file, or `system` for the public authorities. */
  readonly sslRootCert: string | undefined;
  /** Where libpq looks for the authorities if none are named. The file may not exist. */
  readonly homeRootCert: string | undefined;
  readonly sslCert: string | undefined;
  readonly sslKey: string | undefined;
  readonly channelBinding: boolean;
  readonly applicationName: string;
  readonly options: string | undefined;
  readonly connectMs: number;
  /** After how much silence TCP asks whether the server is still there; null: never. */
  readonly keepAliveMs: number | null;
  /** About libpq's variables that would have changed the connection. */
  readonly warnings: readonly string[];
}

const URL_PARTS =
  /^postgres(?:ql)?:\/\/(?:([^:/?]*)(?::([^/?]*))?@)?([^/?@]*)(?:\/([^?@]*))?(?:\?(.*))?$/s;
const HOST_PARTS = /^(?:\[([0-9a-f:.]+)\]|([^:[\]]*))(?::(\d{1,5}))?$/i;
const ENCODE_ADVICE = "write characters such as / ? @ % in the password as %2F %3F %40 %25";

/** The parameters, each with its possible values if there are few. */
const PARAMETERS: Readonly<Record<string, readonly string[] | null>> = {
  schema: null,
  sslmode: [...SSL_MODES, "no-verify"],
  ssl: ["true", "false"],
  sslrootcert: null,
  sslcert: null,
  sslkey: null,
  channel_binding: BINDINGS,
  host: null,
  port: null,
  user: null,
  password: null,
  dbname: null,
  application_name: null,
  options: null,
  connect_timeout: null,
  keepalives: ["0", "1"],
  keepalives_idle: null,
  // A node gives up a silent connection sooner than these would.
  keepalives_interval: null,
  keepalives_count: null,
  // A node always looks for the host that takes writes, and always works behind a pooler.
  target_session_attrs: ["any", "read-write", "primary"],
  pgbouncer: ["true", "false"],
};

/** libpq's variables for protections that a node lacks, each with the values that ask for one. */
const UNMET_VARIABLES: Readonly<Record<string, RegExp>> = {
  PGSSLCRL: /./,
  PGSSLCRLDIR: /./,
  PGREQUIREAUTH: /./,
  PGREQUIREPEER: /./,
  PGGSSENCMODE: /^require$/,
  PGSSLCERTMODE: /^require$/,
  PGSSLMINPROTOCOLVERSION: /^TLSv1\.3$/i,
};

/** libpq's variables that a node doesn't read, each with the parameter that overrides it, and what to do. */
const IGNORED_VARIABLES = [
  ["PGHOSTADDR", "hostaddr", "make that address the host of store.url"],
  ["PGSERVICE", "service", "write the service's settings into store.url"],
  ["PGAPPNAME", "application_name", "add application_name to store.url"],
  ["PGCONNECT_TIMEOUT", "connect_timeout", "add connect_timeout to store.url"],
] as const;

/** Throws a `mismatch` Fault (`store.open`). `variable` reads the environment. */
export function parseAddress(url: string, variable: (name: string) => string | undefined): Address {
  const parts = URL_PARTS.exec(url);
  if (parts === null) throw invalid(`is not a PostgreSQL URL; ${ENCODE_ADVICE}`);
  const [, user, password, authority = "", database, query = ""] = parts;
  const hosts = authority.split(",").map(hostOf);
  const given = parametersOf(query);
  const setting = (name: string) =>
    given.get(name) ?? variable(`PG${name.toUpperCase().replace("_", "")}`);
  for (const [name, asks] of Object.entries(UNMET_VARIABLES)) {
    if (!asks.test(variable(name) ?? "")) continue;
    const message = `${name} asks for a protection that Orrery can't give; unset it for the node`;
    throw new Fault("store.open", "mismatch", { message });
  }
  const asked = given.get("sslmode") ?? given.get("ssl") ?? variable("PGSSLMODE") ??
    (variable("PGREQUIRESSL") === "1" ? "require" : "");
  const sslMode = SSL_MODES.find((mode) => mode === (SSL_SYNONYMS.get(asked) ?? asked));
  if (asked && sslMode === undefined) {
    throw invalid(`has no sslmode, and PGSSLMODE is not one of ${SSL_MODES.join(", ")}`);
  }
  const ssl = given.get("ssl");
  if (ssl === "true" ? allowsPlainText(sslMode) : ssl === "false" && sslMode !== "disable") {
    throw invalid(`has ssl=${ssl} and sslmode=${asked}, which contradict each other: remove one`);
  }
  const home = variable("HOME");
  const binding = setting("channel_binding") ?? "prefer";
  if (!BINDINGS.includes(binding)) {
    throw invalid(
      `has no channel_binding, and PGCHANNELBINDING is not one of ${BINDINGS.join(", ")}`,
    );
  }
  const schema = given.get("schema") ?? "orrery";
  if (!/^[A-Za-z_][\w-]{0,62}$/.test(schema)) {
    throw invalid("needs a schema of 1 to 63 letters, digits, _ and -");
  }
  const msOf = (name: string, secondsMax: number) => {
    const seconds = Number(given.get(name) ?? 0);
    if (seconds >= 0 && seconds <= secondsMax) return seconds * 1_000;
    throw invalid(`needs a ${name} of 0 to ${secondsMax} seconds`);
  };
  return {
    hosts: (given.get("host")?.split(",").map((host) => ({ host, port: hosts[0]?.port })) ?? hosts)
      .map(({ host, port }, at) => {
        const ports = given.get("port")?.split(",");
        return {
          host: host || variable("PGHOST") || "localhost",
          port: portOf(ports?.[at] ?? ports?.[0] ?? port ?? variable("PGPORT") ?? "5432"),
        };
      }),
    user: given.get("user") ?? decoded(user),
    password: given.get("password") ?? decoded(password),
    database: given.get("dbname") ?? decoded(database),
    schema,
    sslMode,
    sslRootCert: setting("sslrootcert"),
    homeRootCert: home && asked !== "no-verify" ? `${home}/.postgresql/root.crt` : undefined,
    sslCert: setting("sslcert"),
    sslKey: setting("sslkey"),
    channelBinding: binding === "require",
    applicationName: given.get("application_name") ?? "orrery",
    options: given.get("options"),
    connectMs: msOf("connect_timeout", 600) || CONNECT_MS,
    keepAliveMs: given.get("keepalives") === "0"
      ? null
      : msOf("keepalives_idle", 32_767) || KEEP_ALIVE_MS,
    warnings: IGNORED_VARIABLES
      .filter(([name, parameter]) => variable(name) !== undefined && !given.has(parameter))
      .map(([name, , advice]) =>
        `${name} has no effect on the store's connections: ${advice}, or unset it for the node`
      ),
  };
}

/** Tells whether a connection in this mode may do without TLS. */
export function allowsPlainText(mode: Address["sslMode"]): boolean {
  return mode === "disable" || mode === "allow" || mode === "prefer";
}

/** How messages name a host. */
export function hostName({ host, port }: Host): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

function hostOf(text: string): { host: string | undefined; port: string | undefined } {
  const parts = HOST_PARTS.exec(text);
  if (parts === null) throw invalid(`has an invalid host or port; ${ENCODE_ADVICE}`);
  return { host: parts[1] ?? decoded(parts[2]), port: parts[3] };
}

function portOf(text: string): number {
  const port = Number(text);
  if (Number.isInteger(port) && port >= 1 && port <= 65_535) return port;
  throw invalid("needs a port from 1 to 65535");
}

function parametersOf(query: string): Map<string, string> {
  const given = new Map<string, string>();
  for (const pair of query.split("&").filter(Boolean)) {
    const [name = "", ...rest] = pair.split("=");
    const value = decoded(rest.join("="));
    if (!Object.hasOwn(PARAMETERS, name)) {
      const which = /^[a-z_]{1,40}$/i.test(name) ? `the parameter ${name}` : "a parameter";
      const known = Object.keys(PARAMETERS).join(", ");
      throw invalid(`has ${which}, which Orrery doesn't take; it takes ${known}`);
    }
    const values = PARAMETERS[name];
    if (values && !values.includes(value ?? "")) {
      throw invalid(`needs one of ${values.join(", ")} for ${name}`);
    }
    if (value !== undefined) given.set(name, value);
  }
  return given;
}

function decoded(text: string | undefined): string | undefined {
  try {
    return text ? decodeURIComponent(text) : undefined;
  } catch {
    throw invalid(`has a % that begins no escape; ${ENCODE_ADVICE}`);
  }
}

function invalid(problem: string): Fault {
  return new Fault("store.open", "mismatch", { message: `store.url ${problem}` });
}

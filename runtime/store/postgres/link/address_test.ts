import assert from "node:assert/strict";
import { Fault } from "../../../fault.ts";
import { parseAddress } from "./address.ts";

const parse = (url: string, variables: Record<string, string> = {}) =>
  parseAddress(url, (name) => variables[name]);

Deno.test("parseAddress() reads several hosts, escaped credentials and libpq's parameters", () => {
  const address = parse(
    "postgresql://a%40b:p%2Fw:d@one:6432,[::1],%2Frun%2Fpg/my%20db" +
      "?sslmode=verify-ca&schema=Jobs&connect_timeout=3&options=-c%20a=b&target_session_attrs=primary",
  );
  assert.deepEqual(address.hosts, [
    { host: "one", port: 6432 },
    { host: "::1", port: 5432 },
    { host: "/run/pg", port: 5432 },
  ]);
  const { user, password, database, sslMode, schema, connectMs, options } = address;
  assert.deepEqual(
    [user, password, database, sslMode, schema, connectMs, options],
    ["a@b", "p/w:d", "my db", "verify-ca", "Jobs", 3_000, "-c a=b"],
  );
});

Deno.test("parseAddress() takes from libpq's variables what the URL leaves out", () => {
  const variables = { PGHOST: "there", PGPORT: "1", PGSSLMODE: "require" };
  const { hosts, sslMode, schema } = parse("postgres:///app", variables);
  assert.deepEqual([hosts, sslMode, schema], [[{ host: "there", port: 1 }], "require", "orrery"]);
  const given = parse("postgres:///app?host=/run/pg&port=2&sslmode=disable", variables);
  assert.deepEqual([given.hosts, given.sslMode], [[{ host: "/run/pg", port: 2 }], "disable"]);
});

Deno.test("parseAddress() takes the ways of node-postgres to ask for TLS, and libpq's keepalives", () => {
  const mode = (query: string, variables = {}) =>
    parse(`postgres://h/db?${query}`, variables).sslMode;
  assert.equal(mode("ssl=true", { PGSSLMODE: "disable" }), "verify-full");
  assert.equal(mode("ssl=true&sslmode=require"), "require");
  assert.equal(mode("ssl=false"), "disable");
  assert.equal(mode("sslmode=no-verify"), "require");
  assert.equal(mode("", { PGSSLMODE: "no-verify" }), "require");
  assert.equal(mode("", { PGREQUIRESSL: "1" }), "require");
  const idle = (query: string) => parse(`postgres://h/db?${query}`).keepAliveMs;
  assert.equal(idle("keepalives=1"), 30_000);
  assert.equal(idle("keepalives_idle=5&keepalives_interval=10&keepalives_count=5"), 5_000);
  assert.equal(idle("keepalives=0"), null);
});

Deno.test("parseAddress() ignores no variable that asks for a protection", () => {
  const binds = (query: string, PGCHANNELBINDING: string) =>
    parse(`postgres://h/db?${query}`, { PGCHANNELBINDING }).channelBinding;
  assert.deepEqual([binds("", "require"), binds("channel_binding=prefer", "require")], [
    true,
    false,
  ]);
  assert.throws(() => binds("", "required"), /PGCHANNELBINDING is not one of/);
  assert.throws(() => parse("postgres://h/db", { PGSSLCRL: "a" }), /PGSSLCRL asks for.*unset it/);
  assert.throws(() => parse("postgres://h/db", { PGGSSENCMODE: "require" }), /PGGSSENCMODE asks/);
  assert.throws(() => parse("postgres://h/db", { PGSSLCERTMODE: "require" }), /PGSSLCERTMODE asks/);
  parse("postgres://h/db", {
    PGSSLCERTMODE: "allow",
    PGGSSENCMODE: "disable",
    PGSSLMINPROTOCOLVERSION: "TLSv1.2",
  });
});

Deno.test("parseAddress() says what is wrong with a URL, and never quotes its password", () => {
  const problems = {
    "postgres://u:se/cret@h/db": /%2F/,
    "postgres://u:se?cret@h/db": /%3F/,
    "postgres://u:secret%@h/db": /%25/,
    "postgres://u:secret@h:70000/db": /port from 1 to 65535/,
    "postgres://u:secret@h/db?sslmode=yes": /no-verify for sslmode/,
    "postgres://u:secret@h/db?ssl=true&sslmode=prefer": /ssl=true and sslmode=prefer/,
    "postgres://u:secret@h/db?sslmode=require&ssl=false": /ssl=false and sslmode=require/,
    "postgres://u:secret@h/db?sslcrl=a": /the parameter sslcrl, which Orrery doesn't take/,
    "postgres://u:secret@h/db?keepalives_idle=x": /keepalives_idle of 0 to/,
    "postgres://u:secret@h/db?schema=a'b": /needs a schema of/,
    "postgres://u:secret@h/db?target_session_attrs=standby": /read-write/,
  };
  for (const [url, problem] of Object.entries(problems)) {
    assert.throws(() => parse(url), (error) => {
      assert.ok(error instanceof Fault && error.code === "mismatch");
      assert.match(error.message, problem);
      assert.doesNotMatch(error.message, /cret/);
      return true;
    });
  }
});

Deno.test("parseAddress() warns of libpq's variables that it doesn't read, unless the URL overrides them", () => {
  for (const name of ["PGHOSTADDR", "PGSERVICE", "PGAPPNAME", "PGCONNECT_TIMEOUT"]) {
    const { warnings } = parse("postgres://h/db", { [name]: "7" });
    assert.match(warnings.join(), new RegExp(`^${name} has no effect.*store\\.url`));
  }
  const read = { PGAPPNAME: "a", PGHOST: "b", PGSSLMODE: "require" };
  assert.deepEqual(parse("postgres://h/db?application_name=c", read).warnings, []);
});

import assert from "node:assert/strict";
import type { Findings } from "../../finding.ts";
import { settingProblems } from "../kinds.ts";
import { clientFor } from "./client.ts";
import type { Db } from "./deps.ts";
import { checkDisk, checkMembers } from "./doctor.ts";
import { checkServer } from "./setup.ts";

/** A server that gives this answer to every command. */
function answering(answer: object): { db: Db } {
  return { db: { command: () => Promise.resolve(answer) } as unknown as Db };
}

async function textOf(findings: Findings): Promise<string> {
  return (await Array.fromAsync(findings)).map(({ message }) => message).join();
}

Deno.test("checkServer() names an old MongoDB and a sharded cluster", async () => {
  await assert.rejects(
    checkServer(answering({ version: "5.0.9", setName: "rs0" })),
    /MongoDB 5\.0\.9 is too old: upgrade to MongoDB 6\.0 or later/,
  );
  await assert.rejects(checkServer(answering({ version: "10.0.1", msg: "isdbgrid" })), /sharded/);
});

Deno.test("doctor warns of replica sets that stop with one member, and of a full disk", async () => {
  const of = (hosts: string, arbiters = "") =>
    textOf(checkMembers({ hosts: [...hosts], arbiters: [...arbiters], localTime: new Date() }));
  assert.deepEqual([await of("a"), await of("abc"), await of("abcd", "e")], ["", "", ""]);
  assert.match(await of("ab"), /all 2 members/);
  assert.match(await of("ab", "c"), /no arbiter/);
  assert.equal(await textOf(checkDisk({})), "");
  const disk = { fsUsedSize: 95 * 2 ** 20, fsTotalSize: 100 * 2 ** 20 };
  assert.match(await textOf(checkDisk(disk)), /5 MiB of 100 MiB left/);
});

Deno.test("settings that contradict a MongoDB URL are refused", () => {
  const tls = { caFile: "ca.pem", certFile: null, keyFile: null, serverName: null };
  const refused = (url: string, more: object) =>
    Array.from(
      settingProblems({ url, durability: "local", groups: 1, ...more }),
      (one) => one.setting,
    );
  assert.deepEqual(refused("mongodb+srv://me@db.example.net/", { tls, passwordFile: "p" }), []);
  assert.deepEqual(refused("mongodb://db/?tls=false", { tls }), ["tls"]);
  assert.deepEqual(refused("mongodb://db/?tlsCAFile=other.pem", { tls }), ["tls"]);
  assert.deepEqual(refused("mongodb://db:27017/jobs", { passwordFile: "p" }), ["passwordFile"]);
});

Deno.test("a password with an @ that is not escaped is refused, and no part of it is taken for the host", () => {
  for (const password of ["top@secret", "top@secret/1", "top@secret?1"]) {
    assert.throws(
      () => clientFor(`mongodb://me:${password}@127.0.0.1/jobs`, {}),
      ({ message }: Error) => message.includes("as %40") && !message.includes("secret"),
    );
  }
  const { options } = clientFor("mongodb://me:top%40secret@127.0.0.1/jobs?replicaSet=a@b", {});
  assert.deepEqual([`${options.hosts}`, options.credentials?.password], [
    "127.0.0.1:27017",
    "top@secret",
  ]);
});

Deno.test("what needs a package that we lack is not offered to the server, or is refused", () => {
  const optionsOf = (query: string) => clientFor(`mongodb://me:pw@127.0.0.1/?${query}`, {}).options;
  assert.deepEqual(optionsOf("compressors=zstd,zlib,snappy").compressors, ["zlib"]);
  const refusals = {
    "authMechanism=MONGODB-AWS": /MONGODB-AWS, which Orrery doesn't support: use a password/,
    "authMechanism=GSSAPI": /GSSAPI, which Orrery doesn't support/,
    "authMechanism=MONGODB%2DAWS": /MONGODB-AWS, which Orrery doesn't support/,
    "proxyHost=127.0.0.1": /can't use a SOCKS proxy/,
  };
  for (const [query, message] of Object.entries(refusals)) {
    assert.throws(() => optionsOf(query), { code: "mismatch", message });
  }
});

Deno.test("clientFor() accepts a URL with the options that older drivers needed", () => {
  const url = "mongodb://127.0.0.1/jobs?useNewUrlParser=true&useUnifiedTopology=true";
  assert.equal(clientFor(url, {}).options.dbName, "jobs");
  const mixed = "mongodb://127.0.0.1/?usenewurlparser=1&replicaSet=a&useUnifiedTopology=false";
  assert.equal(clientFor(mixed, {}).options.replicaSet, "a");
  for (const mode of ["Primary", "secondarypreferred", "nearest"]) {
    const { readPreference } = clientFor(`mongodb://127.0.0.1/?readPreference=${mode}`, {}).options;
    assert.equal(readPreference.mode, "primary");
  }
});

Deno.test("clientFor() reads from the primary, whatever belongs to the URL's read preference", () => {
  for (const more of ["maxStalenessSeconds=120", "readPreferenceTags=dc:a&readPreferenceTags="]) {
    const url = `mongodb://127.0.0.1/?readPreference=secondaryPreferred&${more}`;
    assert.equal(clientFor(url, {}).options.readPreference.mode, "primary");
  }
});

Deno.test("clientFor() names what it can't obey, and never the password", () => {
  const problems = {
    "/?useNewUrlParser=true&retryWrites=true&keepAlive=true": /doesn't know: keepAlive$/,
    "/?poolSize=1&&w=1&sslValidate=true": /doesn't know: poolSize, sslValidate$/,
    "/?tlsCAFile=ca.pem": /tlsCAFile, but TLS is off: add tls=true/,
    "/?tls=false&tlsCertificateKeyFile=me.pem": /tlsCertificateKeyFile, but TLS is off/,
    "/?tls=true&tlsCRLFile=revoked.pem": /can't check: remove tlsCRLFile/,
    "/?dbName=staging": /dbName.*\/orrery/,
    "/jobs&tls=true": /with \?.*%3D/,
  };
  for (const [rest, problem] of Object.entries(problems)) {
    assert.throws(() => clientFor(`mongodb://me:sesame@127.0.0.1${rest}`, {}), (error: Error) => {
      assert.match(error.message, problem);
      return !error.message.includes("sesame");
    }, rest);
  }
  for (const url of ["mongodb://h/?ssl=true&tlsCAFile=a", "mongodb+srv://a.b.test/?tlsCAFile=a"]) {
    assert.equal(clientFor(url, {}).options.tls, true);
  }
  clientFor("mongodb://h/jobs%26tls%3Dtrue", {});
});

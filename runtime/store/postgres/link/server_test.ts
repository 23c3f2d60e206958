import assert from "node:assert/strict";
import { checkServer, Server, type ServerFacts } from "./server.ts";

const SUITABLE: ServerFacts = {
  version: 140_000,
  versionName: "14.0",
  readOnly: false,
  encoding: "UTF8",
  isolation: "read committed",
  fsync: true,
  synchronousCommit: "on",
  standbyNames: "",
  role: "app",
  database: "shop",
  pid: 1,
};

Deno.test("checkServer() names an old server, and a database in another encoding", () => {
  checkServer(SUITABLE);
  assert.throws(
    () => checkServer({ ...SUITABLE, version: 130_016, versionName: "13.16" }),
    /version 13\.16, and Orrery needs 14 or later/,
  );
  assert.throws(() => checkServer({ ...SUITABLE, encoding: "LATIN1" }), /LATIN1.* needs UTF8/);
});

Deno.test("a store among the application's tables is warned of", () => {
  const warnings: string[] = [];
  for (const query of ["", "schema=jobs", "schema=public"]) {
    new Server(`postgres://127.0.0.1/db?${query}`, {}, (message) => warnings.push(message));
  }
  assert.equal(warnings.length, 1);
  assert.match(warnings.join(), /schema=public.*remove that parameter/);
});

Deno.test("store.tls is not left without effect", () => {
  const tls = { caFile: null, certFile: null, keyFile: null, serverName: null };
  const open = () => new Server("postgres://127.0.0.1/db?ssl=false", { tls }, () => {});
  assert.throws(open, /store\.tls needs TLS.*add sslmode=verify-full/);
});

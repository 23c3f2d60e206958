/**
 * What a node and `orrery doctor` say about passwords, rights, TLS and settings of a real PostgreSQL, and migrations.
 * @module
 */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import { Fault } from "../../runtime/fault.ts";
import type { CredentialFiles, StoreSettings } from "../../runtime/store/kind.ts";
import { examineStore } from "../../runtime/store/open_driver.ts";
import { Link } from "../../runtime/store/postgres/link/link.ts";
import { Server } from "../../runtime/store/postgres/link/server.ts";
import { migrate, type Migration, MIGRATIONS } from "../../runtime/store/postgres/schema.ts";
import { insert, outcomes, SHARDS } from "../../runtime/store/testing/fixtures.ts";
import { certify, pemOf } from "../../runtime/testing/certificates.ts";
import { Authority } from "../support/authority.ts";
import { eventually } from "../support/eventually.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { APP_PASSWORD, HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { assertStrictBesideNode } from "../support/strict_doctor.ts";
import { Workspace } from "../support/workspace.ts";
import { Application } from "./application.ts";
import { openPostgres } from "./postgres_store.ts";

const COPY_STORE = import.meta.resolve("../../node/copy/main.ts");

async function opens(url: string, credentials: CredentialFiles = {}): Promise<void> {
  await (await openPostgres(url, { credentials })).close();
}

/** The doctor's findings, one on each line. */
async function findings(url: string, more: Partial<StoreSettings> = {}): Promise<string> {
  const store = { url, durability: "local", groups: 1, ...more } as const;
  const all = await Array.fromAsync(examineStore({ store, shards: SHARDS, wallMs: Date.now }));
  return all.map(({ level, subject, message }) => `${level} ${subject}: ${message}`).join("\n");
}

/** Both a node and the doctor refuse `url` with this message, which has no password. */
async function assertRefused(url: string, message: RegExp, files: CredentialFiles = {}) {
  for (const attempt of [() => opens(url, files), () => findings(url, files)]) {
    await assert.rejects(attempt, (error) => {
      assert.ok(error instanceof Fault, String(error));
      assert.match(error.message, message);
      assert.doesNotMatch(Deno.inspect(error), /s3cret/);
      return true;
    });
  }
}

Deno.test("setting up a store in PostgreSQL", { ignore: !HAS_POSTGRES }, async (test) => {
  await using authority = await Authority.create();
  await using stranger = await Authority.create();
  const { caFile } = authority;
  await using server = await PostgresProcess.start({
    tls: { ...await authority.issue("server", { names: "DNS:localhost,DNS:db.test" }), caFile },
    access: [
      "hostssl all holder 127.0.0.1/32 cert",
      "hostnossl all secure 127.0.0.1/32 reject",
      "hostssl all plain 127.0.0.1/32 reject",
    ],
  });
  for (const role of ["guest", "holder", "secure", "plain"]) {
    const member = role === "guest" ? "" : "in role app";
    await server.sql(`create role ${role} login password '${APP_PASSWORD}' ${member}`);
  }
  const as = (role: string) => server.url.replace("//app:", `//${role}:`);
  await using bouncer = await PgBouncerProcess.start(server);

  await test.step("the doctor creates nothing, and finds the store that a node made", async () => {
    assert.match(await findings(server.url), /^ok store: does not exist yet/m);
    assert.deepEqual(await server.sql("select from pg_namespace where nspname = 'orrery'"), []);
    await opens(server.url);
    for (const url of [server.url, bouncer.url]) {
      assert.match(
        await findings(url),
        /^ok store: \d+ MiB in the schema "orrery" of PostgreSQL \d/m,
      );
    }
  });

  await test.step("a variable without effect is a note, and the schema public a warning", async () => {
    Deno.env.set("PGAPPNAME", "shop");
    using _ = { [Symbol.dispose]: () => Deno.env.delete("PGAPPNAME") };
    const said = await findings(`${server.url}?schema=public`);
    assert.match(said, /^note store: PGAPPNAME has no effect/m);
    assert.match(said, /^warning store: .*public/m);
  });

  await test.step("a wrong or missing password and a wrong database are named", async () => {
    for (const { url } of [server, bouncer]) {
      await assertRefused(
        url.replace("app-", "wrong-"),
        /authentication failed.*check the.* password/,
      );
      await assertRefused(url.replace(`:${APP_PASSWORD}`, ""), /no password was given/);
      await assertRefused(`${url}x`, /appx.*name in store\.url/);
    }
    const passwordFile = `${authority.dir}/password`;
    await Deno.writeTextFile(passwordFile, `${APP_PASSWORD}\n`);
    await opens(server.url.replace(`:${APP_PASSWORD}`, ""), { passwordFile });
  });

  await test.step("a missing right is named with the statement that gives it", async () => {
    const url = `${as("guest")}?schema=given`;
    await assertRefused(url, /guest may not create .* CREATE SCHEMA "given" AUTHORIZATION "guest"/);
    await server.sql("create schema given");
    await assertRefused(url, /GRANT USAGE, CREATE ON SCHEMA "given" TO "guest"/);
    await server.sql('GRANT USAGE, CREATE ON SCHEMA "given" TO "guest"');
    const store = await openPostgres(url);
    assert.deepEqual(await outcomes(store, [insert("a")]), ["applied"]);
    await store.close();
    await server.sql("grant usage on schema given to app");
    await assertRefused(`${server.url}?schema=given`, /belongs to the role guest/);
  });

  await test.step("an application's table of the same name is left alone", async () => {
    await server.sql("create schema shop authorization app create table actor (name text)");
    await assert.rejects(
      opens(`${server.url}?schema=shop`),
      /"actor" already exists.*schema of its own/,
    );
    assert.deepEqual(
      await server.sql("select tablename from pg_tables where schemaname = 'shop'"),
      [
        ["actor"],
      ],
    );
  });

  await test.step("a publication of all tables keeps no table from being changed", async () => {
    await server.sql("create publication everything for all tables");
    await opens(`${server.url}?schema=published`);
    const unidentified = await server.sql(`select relname from pg_class c
      where relnamespace = 'published'::regnamespace and relkind = 'r' and relreplident <> 'f'
        and not exists (select from pg_index where indrelid = c.oid and indisprimary)`);
    assert.deepEqual(unidentified, []);
  });

  await test.step("another number of shards and another isolation level are refused", async () => {
    await assert.rejects(openPostgres(server.url, { shards: 16 }), /the store has 8 shards/);
    await server.sql("alter role guest set default_transaction_isolation = serializable");
    await assertRefused(as("guest"), /ALTER ROLE "guest" SET default_transaction_isolation/);
  });

  const migrateWith = async (url: string, migrations: readonly Migration[]) => {
    const target = new Server(url, {}, () => {});
    const link = new Link(target);
    const request = { server: target, shards: SHARDS, migrations, ...await link.open() };
    await migrate(link, request).finally(() => link.close());
  };

  await test.step("a migration runs once and whole, and older nodes refuse a required one", async () => {
    const url = `${server.url}?schema=migrated`;
    await Promise.all([opens(url), opens(url)]);
    const text = "insert into session values (gen_random_uuid(), '', 0);";
    const broken = { parts: [text, "select 1 / 0;"], isRequired: true };
    await assert.rejects(migrateWith(url, [...MIGRATIONS, broken]), /division by zero/);
    const later = [...MIGRATIONS, { parts: [text], isRequired: false }];
    await Promise.all([1, 2, 3].map(() => migrateWith(url, later)));
    await opens(url);
    await migrateWith(url, later);
    assert.equal((await server.sql("select from migrated.session")).length, 1);
    await migrateWith(url, [...later, { parts: [], isRequired: true }]);
    await assertRefused(url, /a newer version of Orrery/);
  });

  await test.step("doctor and copy-store leave an earlier version's schema as it is", async () => {
    await using workspace = await Workspace.create({ config: { shards: SHARDS } });
    const config = ["--config", workspace.path("cluster.json")];
    for (const count of [2, 5, MIGRATIONS.length - 1]) {
      const url = `${server.url}?schema=old${count}`;
      await migrateWith(url, MIGRATIONS.slice(0, count));
      await using application = await Application.connect(server.url);
      const done = () => application.value(`select migrations from old${count}.store_format`);
      await application.run(`select old${count}.submit('a')`);
      const args = [...config, "--store", url];
      const sources = {
        args: [...args, "--http", "127.0.0.1:0"],
        env: {},
        readFile: (path: string) => Deno.readTextFileSync(path),
      };
      for (const rollback of [false, true]) {
        const all = await Array.fromAsync(examine(sources, { rollback }));
        assert.deepEqual(all.filter(({ level }) => level === "error"), []);
        assert.ok(all.some(({ subject }) => subject === "records"));
      }
      assert.equal(await done(), count);
      const to = `sqlite:${workspace.path(`copy${count}.db`)}`;
      const { code, stderr } = await new Deno.Command(Deno.execPath(), {
        args: ["run", "-A", COPY_STORE, ...args, "--to", to],
      }).output();
      const err = new TextDecoder().decode(stderr);
      assert.deepEqual(
        [code, /is migrated first/.test(err), await done()],
        count < 5 ? [0, true, MIGRATIONS.length] : [0, false, count],
        err,
      );
    }
  });

  await test.step("a migration lets the application's calls pass, and keeps the owner", async () => {
    const url = `${server.url}?schema=busy`;
    await migrateWith(url, MIGRATIONS.slice(0, 2));
    await using slow = await Application.connect(server.url);
    await using quick = await Application.connect(server.url);
    await slow.run("begin; select busy.submit('a')");
    const migrated = opens(`${as("postgres")}?schema=busy`);
    const waiting = "select from pg_stat_activity where wait_event in ('PgSleep', 'relation')";
    await eventually(async () => (await server.sql(waiting))[0], { what: "the migration waits" });
    await quick.run("set lock_timeout = 20000; select busy.submit('a')");
    await slow.run("commit");
    await migrated.catch(() => opens(`${as("postgres")}?schema=busy`));
    await opens(url);
    assert.equal(await quick.value("select count(*)::int from busy.inbox"), 2);
  });

  await test.step("sslmode means what it means to libpq", async () => {
    const root = `sslrootcert=${caFile}`;
    const named = as("secure").replace("127.0.0.1", "localhost");
    for (const query of ["", "sslmode=allow", "sslmode=require", `sslmode=verify-ca&${root}`]) {
      await opens(`${as("secure")}?${query}`);
    }
    await opens(`${named}?sslmode=verify-full&${root}`);
    await opens(`${as("secure")}?sslmode=require&channel_binding=require`);
    for (const unbound of [`${server.url}?sslmode=disable`, `${as("postgres")}?sslmode=require`]) {
      await assertRefused(`${unbound}&channel_binding=require`, /requires channel binding/);
    }
    await opens(`${as("plain")}?sslmode=prefer`);
    await assertRefused(`${as("secure")}?sslmode=disable`, /pg_hba\.conf/);
    await assertRefused(`${as("plain")}?sslmode=require`, /pg_hba\.conf/);
    await assertRefused(`${bouncer.url}?sslmode=require`, /does not support SSL/);
    await assertRefused(`${as("secure")}?sslmode=verify-full&${root}`, /name in its certificate/);
    await assertRefused(`${named}?sslmode=verify-full`, /to its CA certificate/);
    for (const mode of ["require", "verify-ca", "verify-full"]) {
      const url = `${named}?sslmode=${mode}&sslrootcert=${stranger.caFile}`;
      await assertRefused(url, /to its CA certificate/);
    }
  });

  await test.step("sslrootcert=system allows no plain text", async () => {
    for (const mode of ["disable", "allow", "prefer"]) {
      const url = `${as("plain")}?sslmode=${mode}&sslrootcert=system`;
      await assertRefused(url, /sslrootcert=system needs TLS/);
    }
  });

  await test.step("~/.postgresql/root.crt is the authority if none is named", async () => {
    using stack = new DisposableStack();
    const home = Deno.env.get("HOME");
    stack.defer(() => home === undefined ? Deno.env.delete("HOME") : Deno.env.set("HOME", home));
    Deno.env.set("HOME", stranger.dir);
    const file = `${stranger.dir}/.postgresql/root.crt`;
    await Deno.mkdir(`${stranger.dir}/.postgresql`);
    await Deno.copyFile(stranger.caFile, file);
    const named = as("secure").replace("127.0.0.1", "localhost");
    await assertRefused(`${named}?sslmode=require`, /to its CA certificate/);
    for (const query of ["", "sslmode=no-verify", `sslmode=require&sslrootcert=${caFile}`]) {
      await opens(`${named}?${query}`);
    }
    await Deno.copyFile(caFile, file);
    for (const mode of ["require", "verify-ca", "verify-full"]) {
      await opens(`${named}?sslmode=${mode}`);
    }
    await assertRefused(`${named}?sslrootcert=system`, /to its CA certificate/);
  });

  await test.step("store.tls names the authority, the server and a client certificate", async () => {
    const { certFile, keyFile } = await authority.issue("holder");
    const tls = { caFile, certFile, keyFile, serverName: "db.test" };
    const url = as("holder").replace(`:${APP_PASSWORD}`, "");
    await opens(url, { tls });
    await opens(`${url}?sslmode=require&sslcert=${certFile}&sslkey=${keyFile}`);
    await assertRefused(url, /name in its certificate/, {
      tls: { ...tls, serverName: "other.test" },
    });
    await assertRefused(`${url}?sslmode=require`, /client certificate/);
  });

  await test.step("a certificate of version 1 serves only where nothing relies on it", async () => {
    const { key, ...old } = certify("localhost", { kind: "version 1" });
    const [certFile, keyFile] = [`${stranger.dir}/old.pem`, `${stranger.dir}/old.key`];
    await Deno.writeTextFile(certFile, pemOf(old));
    await Deno.writeTextFile(keyFile, String(key.export({ type: "pkcs8", format: "pem" })));
    await using other = await PostgresProcess.start({ tls: { certFile, keyFile, caFile } });
    await opens(`${other.url}?sslmode=no-verify&keepalives=1`);
    for (const query of [`sslmode=verify-ca&sslrootcert=${certFile}`, "channel_binding=require"]) {
      await assertRefused(`${other.url}?${query}`, /version 1; issue it again/);
    }
  });

  await test.step("the doctor names risky settings", async () => {
    const shared = await findings(`${as("postgres")}?schema=public`);
    assert.match(shared, /^warning store: store.url has schema=public/m);
    const risks = /synchronous_commit off|autovacuum is off|old snapshot|no standby/;
    assert.doesNotMatch(await findings(server.url), risks);
    assert.match(await findings(server.url), /^warning store: .* fsync off/m);
    await server.sql("alter role plain set neon.tenant_id = 'f00d'");
    assert.doesNotMatch(await findings(as("plain")), /fsync/);
    assert.match(await findings(server.url, { durability: "replicated" }), /^error .*no standby/m);
    await server.set("autovacuum", "off");
    await server.set("synchronous_commit", "off");
    assert.match(
      await findings(server.url),
      /^error .*synchronous_commit off[^]*autovacuum is off/m,
    );
  });

  await test.step("synchronous_commit off is refused, until it is on for the role or accepted", async () => {
    const message = /ALTER ROLE "app" SET synchronous_commit = on.*store\.acceptDataLoss/;
    await assert.rejects(opens(server.url), { code: "mismatch", message });
    for (const options of [{ acceptDataLoss: true }, { onlyReads: true }]) {
      await (await openPostgres(server.url, options)).close();
    }
    assert.match(
      await findings(server.url, { acceptDataLoss: true }),
      /^note .*synchronous_commit/m,
    );
    await server.sql('ALTER ROLE "app" SET synchronous_commit = on');
    await opens(server.url);
  });

  await test.step("the doctor names another role's old snapshot, or open write in any database", async () => {
    const begin = async (name: string, database: string, text: string) => {
      const client = await server.connect(database);
      const all = `set application_name = ${name}; begin isolation level repeatable read; ${text}`;
      await client.query({ text: all, values: [], rowMode: "array" });
      return client;
    };
    const holders = { report: ["app", "select"], writer: ["postgres", "select txid_current()"] };
    for (const [name, [database = "", text = ""]] of Object.entries(holders)) {
      await server.sql("update orrery.fold set folded_at = now()");
      const holder = await begin(name, database, text);
      await server.sql("select txid_current()");
      await opens(server.url);
      const innocent = await begin("innocent", "app", "select");
      assert.doesNotMatch(await findings(server.url), /old snapshot/);
      await server.sql("update orrery.fold set folded_at = folded_at - interval '2 min'");
      assert.match(
        await findings(server.url),
        RegExp(`session \\d+ \\(role postgres, application ${name}\\) .* for at least 2 min`),
      );
      await Promise.all([holder.end(), innocent.end()]);
      await eventually(async () => !/old snapshot/.test(await findings(server.url)) || undefined, {
        what: "the snapshot is gone",
      });
    }
  });
});

Deno.test("beside its node on PostgreSQL, doctor warns only of strangers", {
  ignore: !HAS_POSTGRES,
}, async () => {
  await using server = await PostgresProcess.start({ settings: { fsync: "on" } });
  await assertStrictBesideNode(server.newStoreUrl());
});

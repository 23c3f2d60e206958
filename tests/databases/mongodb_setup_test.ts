/** One server on its way from standalone to a replica set with users and TLS: each wrong set-up is named. */
import assert from "node:assert/strict";
import { examine } from "../../node/doctor/examine.ts";
import type { CredentialFiles } from "../../runtime/store/kind.ts";
import { type Document, MongoClient } from "../../runtime/store/mongodb/deps.ts";
import { openStore } from "../../runtime/store/open_driver.ts";
import {
  ALIVE_MS,
  append,
  insert,
  ME,
  move,
  OTHER,
  outcomes,
  OVER_MS,
  own,
  read,
  shardIn,
  SHARDS,
} from "../../runtime/store/testing/fixtures.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { eventually } from "../support/eventually.ts";
import { HAS_MONGODB, initiate, MongoProcess } from "../support/mongo_process.ts";

const ignore = !HAS_MONGODB || !isInstalled("openssl");
/** With characters that a URL must escape. */
const PASSWORD = "s3cret:@/ü$&";

function open(url: string, credentials: CredentialFiles = {}) {
  return openStore(url, { shards: SHARDS }, { clock: systemClock, credentials });
}

async function assertRefused(wanted: RegExp, url: string, credentials?: CredentialFiles) {
  const refusal = await open(url, credentials).then(() => assert.fail(`opened: ${wanted}`), String);
  assert.doesNotMatch(refusal, /s3cret/);
  assert.match(refusal, wanted);
}

/** What `orrery doctor` says about the store. */
async function doctor(store: object): Promise<string> {
  const config = { store, shards: SHARDS, node: { http: "127.0.0.1:0" } };
  const sources = { args: [], env: {}, readFile: () => JSON.stringify(config) };
  const findings = await Array.fromAsync(examine(sources));
  return findings.filter(({ subject }) => subject === "store")
    .map(({ level, message }) => `${level}: ${message}`).join("\n");
}

Deno.test("MongoDB's set-up", { ignore }, async (test) => {
  await using authority = await Authority.create();
  await using server = await MongoProcess.standalone();
  const file = async (name: string, text: string) => {
    await Deno.writeTextFile(`${authority.dir}/${name}`, text, { mode: 0o600 });
    return `${authority.dir}/${name}`;
  };
  const as = (user: string, password?: string) =>
    server.url.replace("//", `//${user}${password ? `:${encodeURIComponent(password)}` : ""}@`);
  const asRoot = async (database: string, command: Document) => {
    const client = new MongoClient(`${as("root", PASSWORD)}?authSource=admin`);
    return await client.db(database).command(command).finally(() => client.close());
  };

  await test.step("a standalone server is refused with the steps to convert it", async () => {
    await assertRefused(/standalone.*--replSet rs0.*rs\.initiate\(\)/, server.url);
    assert.match(await doctor({ url: server.url }), /^error: MongoDB is a standalone server/);
    await assertRefused(/check replicaSet=/, `${server.url}?replicaSet=rs0`);
    const { certFile, keyFile } = await authority.issue("server", { names: "DNS:mongodb.test" });
    const pem = await Deno.readTextFile(certFile) + await Deno.readTextFile(keyFile);
    await server.kill("SIGTERM");
    await server.restart([
      ...["--replSet", "rs0", "--oplogSize", "64", "--keyFile", await file("key", "abcdefgh")],
      ...["--tlsMode", "allowTLS", "--tlsCAFile", authority.caFile],
      ...["--tlsCertificateKeyFile", await file("both.pem", pem)],
    ]);
    await assertRefused(/not initiated: run `rs\.initiate\(\)`/, server.url);
    await initiate([server]);
  });

  await test.step("a missing user, a wrong password and a missing right are named", async () => {
    await server.command({ createUser: "root", pwd: PASSWORD, roles: ["root"] });
    await asRoot("orrery", { createUser: "orrery", pwd: PASSWORD, roles: ["readWrite"] });
    await asRoot("orrery", { createUser: "reader", pwd: PASSWORD, roles: ["read"] });
    await assertRefused(/requires a user name and password/, server.url);
    await assertRefused(/refused the user name or password/, as("orrery", "s3cret-not"));
    await assertRefused(/add authSource=admin/, as("root", PASSWORD));
    await assertRefused(
      /role readWrite on the database orrery; it lacks insert/,
      as("reader", PASSWORD),
    );
    await assertRefused(
      /driver doesn't know: pool/,
      `${as("orrery", PASSWORD)}?pool=1`,
    );
    await assertRefused(/not a valid MongoDB connection string/, as(`orrery:${PASSWORD}`));
  });

  await test.step("doctor writes nothing, and then finds the store", async () => {
    const url = as("orrery", PASSWORD);
    assert.match(await doctor({ url }), /^ok: does not exist yet/m);
    assert.deepEqual((await asRoot("orrery", { listCollections: 1 })).cursor.firstBatch, []);
    await (await open(`${url}?compressors=zstd,snappy`)).close();
    assert.match(await doctor({ url }), /^ok: MongoDB [\d.]+, replica set rs0 with 1 member$/m);
  });

  await test.step("the role readWrite is enough to end a dead node's transaction", async () => {
    await asRoot("admin", { setParameter: 1, transactionLifetimeLimitSeconds: 3_600 });
    await using stack = new AsyncDisposableStack();
    const store = stack.adopt(await open(as("orrery", PASSWORD)), (one) => one.close());
    await own(store);
    await store.renew(ME, { ttlMs: OVER_MS, opening: false });
    const leaveOpen = async (
      appName: string,
      write: (client: MongoClient, options: object) => unknown,
    ) => {
      const client = stack.adopt(
        new MongoClient(as("orrery", PASSWORD), { appName }),
        (one) => one.close(),
      );
      const session = client.startSession();
      session.startTransaction();
      await write(client, { session });
      return session;
    };
    const application = await leaveOpen("shop", (client, options) => {
      return client.db().collection("orders").insertOne({}, options);
    });
    const dead = await leaveOpen("orrery/orrery", (client, options) => {
      return client.db().collection("orrery_fences").updateMany(
        {},
        { $inc: { commits: 1 } },
        options,
      );
    });
    await store.renew(OTHER, { ttlMs: ALIVE_MS, opening: true });
    assert.equal((await store.acquire(OTHER, [shardIn("a")]))[0]?.kind, "acquired");
    await assert.rejects(dead.commitTransaction(), /aborted/);
    await application.commitTransaction();
    await store.leave(OTHER);
  });

  await test.step("with TLS, wrong certificates are named and a replaced password is used", async () => {
    await using stranger = await Authority.create();
    const tls = {
      caFile: authority.caFile,
      serverName: "mongodb.test",
      ...await authority.issue("client"),
    };
    const files = { tls, passwordFile: await file("password", `${PASSWORD}\n`) };
    const url = as("orrery");
    const store = await open(url, files);
    try {
      await own(store);
      const { epoch } = (await store.fences())[shardIn("b")]!;
      const writes = [insert("b"), move("b", 1, { epoch }), append("b", ["line"], { epoch })];
      assert.deepEqual(await outcomes(store, writes), ["applied", "applied", "applied"]);
      await Promise.all(([
        [{ ...tls, caFile: stranger.caFile }, /store\.tls\.caFile/],
        [{ ...tls, serverName: "other.test" }, /store\.tls\.serverName/],
        [{ ...tls, certFile: null, keyFile: null }, /store\.tls\.certFile/],
      ] as const).map(([tls, wanted]) => assertRefused(wanted, url, { ...files, tls })));

      await asRoot("orrery", { dropUser: "orrery" });
      // The file changes before the server knows the new password.
      await file("password", "second");
      for (let tries = 0; tries < 3; tries++) await assert.rejects(read(store, "b"));
      await asRoot("orrery", { createUser: "orrery", pwd: "second", roles: ["readWrite"] });
      const found = await eventually(() => read(store, "b").catch(() => undefined), {
        what: "a read with the new password",
      });
      assert.equal(found.version, 2);
    } finally {
      await store.close();
    }
  });
});

/** Every kind of outgoing TLS connection meets servers with wrong certificates, which must get nothing. */
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { connect, TLSSocket } from "node:tls";
import { fileURLToPath } from "node:url";
import { serverCheck } from "../../runtime/server_check_driver.ts";
import { Server } from "../../runtime/store/postgres/link/server.ts";
import { type Certificate, certify, pemOf } from "../../runtime/testing/certificates.ts";
import type { ClientName } from "./certificates/clients.ts";
import { MockServer, type Preface } from "./certificates/mock_server.ts";

/** For each client: the setting that its advice names, and what is said before TLS. */
const CLIENTS: Readonly<Record<ClientName, readonly [string, Preface?]>> = {
  "PostgreSQL, verify-full": ["sslrootcert", "postgres"],
  "PostgreSQL, verify-ca": ["sslrootcert", "postgres"],
  "PostgreSQL, prefer": ["sslrootcert", "postgres"],
  "PostgreSQL, no CA file": ["sslrootcert", "postgres"],
  "Redis": ["store.tls.caFile"],
  "Redis, no CA file": ["store.tls.caFile"],
  "Redis Sentinel": ["store.tls.caFile"],
  "Redis Cluster": ["store.tls.caFile"],
  "MongoDB": ["store.tls.caFile"],
  "MongoDB, options in the URL": ["store.tls.caFile"],
  "Kafka": ["connections.test.tls.caFile"],
  "RabbitMQ": ["connections.test.tls.caFile"],
  "SQS": ["connections.test.tls.caFile"],
  "SQS, no CA file": ["connections.test.tls.caFile"],
  "http jobs and webhooks": ["DENO_CERT"],
  "alerts over HTTP": ["the channel's caFile"],
  "alerts over SMTP": ["the channel's caFile", "smtp"],
  "traces over HTTP": ["OTEL_EXPORTER_OTLP_CERTIFICATE"],
  "traces over gRPC": ["OTEL_EXPORTER_OTLP_CERTIFICATE"],
  "an import from BullMQ": ["DENO_CERT"],
  "an import from pg-boss": ["sslrootcert", "postgres"],
  "a worker": ["NODE_EXTRA_CA_CERTS"],
  "the command line": ["DENO_CERT"],
  "JWKS": ["DENO_CERT"],
  "OIDC": ["DENO_CERT"],
};

const root = certify("Bücher AG", { kind: "authority" });
const namesake = certify("Bücher AG", { kind: "authority" });
const between = certify("between", { issuer: root, kind: "authority" });
const oldBetween = certify("between", { issuer: namesake, kind: "version 1" });
const forged = certify("server", { issuer: namesake, kind: "version 1" });

type Chain = readonly [Certificate, ...Pick<Certificate, "der">[]];

/** Each with its reason. Where Deno refuses by itself, it may name a more general one. */
const WRONG: Readonly<Record<string, readonly [Chain, RegExp]>> = {
  "of another authority with the same name": [
    [certify("server", { issuer: namesake })],
    /(no trusted authority signed|authority that isn't trusted).*set SETTING/i,
  ],
  "expired": [
    [certify("server", { issuer: root, isExpired: true })],
    /expired.*renew|renew.*expired/i,
  ],
  "of version 1, forged": [
    [forged],
    /version 1.*(issue it again|renew it)|no trusted authority signed.*set SETTING/,
  ],
  "of version 1, signed by the authority": [
    [certify("server", { issuer: root, kind: "version 1" })],
    /version 1.*(issue it again|renew it)/,
  ],
  "issued with a forged one of version 1": [
    [certify("server", { issuer: oldBetween }), oldBetween],
    /version 1.*issue it again|no trusted authority signed.*set SETTING/i,
  ],
  "followed by a malformed one": [
    [forged, { der: Buffer.from([0x30, 3, 2, 1, 1]) }],
    /malformed.*check|version 1|no trusted authority signed/i,
  ],
};

/** Connects each client to a server of its own for each of the chains. */
async function outcomesOf(chains: Readonly<Record<string, Chain>>, caFile: string) {
  const attempts = Object.entries(chains).flatMap(([title, chain]) => {
    const key = chain[0].key.export({ type: "pkcs8", format: "pem" });
    return Object.entries(CLIENTS).map(([client, [setting, preface = "none"]]) => {
      return {
        title,
        client,
        setting,
        server: new MockServer({ cert: pemOf(...chain), key }, preface),
      };
    });
  });
  const ports = await Promise.all(
    attempts.map(async ({ client, server }) => [client, await server.listen()]),
  );
  const program = fileURLToPath(import.meta.resolve("./certificates/clients.ts"));
  const { success, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
    args: ["run", "--allow-all", program, JSON.stringify(ports)],
    // To connections without a CA file, the authority is like a public one.
    env: {
      NODE_EXTRA_CA_CERTS: caFile,
      OTEL_EXPORTER_OTLP_CERTIFICATE: caFile,
      ORRERY_SECRET: "hunter2",
    },
  }).output();
  await Promise.all(attempts.map(({ server }) => server[Symbol.asyncDispose]()));
  assert.ok(success, new TextDecoder().decode(stderr));
  const errors: string[] = JSON.parse(new TextDecoder().decode(stdout));
  return attempts.map(({ server: { received }, ...rest }, at) => ({
    ...rest,
    received,
    error: errors[at]!,
  }));
}

Deno.test("every outgoing connection checks the server's certificate", async (test) => {
  await using stack = new AsyncDisposableStack();
  const caFile = stack.adopt(await Deno.makeTempFile(), (path) => Deno.remove(path));
  await Deno.writeTextFile(caFile, pemOf(root));
  // In two processes, or a client could resume its session with a right server at a wrong one: they share their keys.
  const [right, wrong] = await Promise.all([
    outcomesOf({ right: [certify("server", { issuer: between }), between] }, caFile),
    outcomesOf(
      Object.fromEntries(Object.entries(WRONG).map(([title, [chain]]) => [title, chain])),
      caFile,
    ),
  ]);

  await test.step("a server with the right certificate is talked to", () => {
    assert.deepEqual(right.filter(({ received }) => received === 0), []);
  });

  for (const [title, [, reason]] of Object.entries(WRONG)) {
    await test.step(`nothing is sent, and the error says why, if it is ${title}`, () => {
      const failed = wrong.filter((one) => one.title === title).filter((
        { received, error, setting },
      ) => received > 0 || !reason.test(error.replace(`set ${setting}`, "set SETTING")));
      assert.deepEqual(failed, []);
    });
  }
});

Deno.test("an unreadable authority in a CA file doesn't hide the others", async () => {
  const own = certify("server", { issuer: between });
  const key = own.key.export({ type: "pkcs8", format: "pem" });
  await using server = new MockServer({ cert: pemOf(own, between), key }, "none");
  const socket = connect({
    host: "127.0.0.1",
    port: await server.listen(),
    ca: pemOf({ der: Buffer.from([0x30, 3, 2, 1, 1]) }, root),
    checkServerIdentity: serverCheck(),
  });
  await once(socket, "secureConnect").finally(() => socket.destroy());
  assert.ok(socket.authorized);
});

Deno.test("PostgreSQL's sslmode=prefer doesn't go on without TLS, whatever a refusal says", async () => {
  await using stack = new AsyncDisposableStack();
  const caFile = stack.adopt(await Deno.makeTempFile(), (path) => Deno.remove(path));
  await Deno.writeTextFile(caFile, pemOf(root));
  const { destroy } = TLSSocket.prototype;
  stack.defer(() => void (TLSSocket.prototype.destroy = destroy));
  const refusals = {
    "words of a later Deno": certify("server", { issuer: namesake }),
    // This one is refused after the handshake, where a message can quote the certificate's names.
    "it is for alerts.test": certify("server", { issuer: root, kind: "version 1" }),
  };
  for (const [words, own] of Object.entries(refusals)) {
    TLSSocket.prototype.destroy = function (error) {
      return destroy.call(this, error && new Error(words));
    };
    const key = own.key.export({ type: "pkcs8", format: "pem" });
    await using mock = new MockServer({ cert: pemOf(own), key }, "postgres");
    const url = `postgres://me:pw@127.0.0.1:${await mock.listen()}/db?sslrootcert=${caFile}`;
    const server = new Server(url, {}, () => {});
    await assert.rejects(server.connect(new AbortController().signal), new RegExp(words));
    assert.equal(mock.received, 0);
  }
});

Deno.test("PostgreSQL's sslmode=prefer goes on without TLS if the server breaks off the handshake", async () => {
  await using stack = new AsyncDisposableStack();
  const caFile = stack.adopt(await Deno.makeTempFile(), (path) => Deno.remove(path));
  await Deno.writeTextFile(caFile, pemOf(root));
  // Nothing, and TLS's alerts protocol_version and handshake_failure.
  for (const answer of ["", "15030100020246", "15030300020228"]) {
    let logins = 0;
    await using mock = createServer((socket) =>
      socket.on("error", () => {}).on("data", (data: Buffer) => {
        if (data.length === 8) return void socket.write("S");
        if (data[0] === 0) logins++;
        socket.end(Buffer.from(data[0] === 0 ? "" : answer, "hex"));
      })
    );
    await once(mock.listen(0, "127.0.0.1"), "listening");
    const { port } = mock.address() as AddressInfo;
    const url = `postgres://me@127.0.0.1:${port}/db?sslrootcert=${caFile}`;
    await assert.rejects(new Server(url, {}, () => {}).connect(new AbortController().signal));
    assert.equal(logins, 1, answer);
  }
});

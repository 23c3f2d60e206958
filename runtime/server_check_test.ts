import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { X509Certificate } from "node:crypto";
import type { PeerCertificate } from "node:tls";
import { fileURLToPath } from "node:url";
import { isInstalled } from "../tools/programs.ts";
import { REFUSALS } from "./certificate_advice.ts";
import { readCertificates } from "./files/credentials_driver.ts";
import { serverCheck } from "./server_check_driver.ts";
import { type Certificate, certify, pemOf } from "./testing/certificates.ts";

type Chain = readonly Pick<Certificate, "der">[];

const root = certify("root", { kind: "authority" });

/** Why a server that sends `chain` is refused. */
function refusal(chain: Chain, trusted: Chain = [root]): string | undefined {
  const sent = chain.reduceRight<object | undefined>(
    (issuerCertificate, { der }) => ({ raw: der, issuerCertificate }),
    undefined,
  );
  const options = { ca: Buffer.from(pemOf(...trusted)), check: serverCheck(() => undefined) };
  return options.check("127.0.0.1", sent as PeerCertificate)?.message;
}

Deno.test("serverCheck() finds the signatures in any order, and among other certificates", () => {
  const upper = certify("upper", { issuer: root, kind: "authority" });
  const lower = certify("lower", { issuer: upper, kind: "authority" });
  const stale = certify("lower", { issuer: upper, kind: "authority", isExpired: true });
  const server = certify("server", { issuer: lower });
  assert.equal(refusal([server, root, stale, upper, lower]), undefined);
  assert.equal(refusal([server], [stale, root, lower]), undefined);
  assert.equal(refusal([server, upper]), REFUSALS.unsigned);
});

Deno.test("serverCheck() takes an authority of version 1, and a server that is its own", () => {
  const old = certify("old", { kind: "version 1" });
  assert.equal(refusal([certify("server", { issuer: old }), old], [old]), undefined);
  assert.equal(refusal([root]), undefined);
  assert.equal(refusal([old], [old]), REFUSALS.version1);
});

Deno.test("serverCheck() follows only valid certificates of authorities (tls.SC2)", () => {
  const issuers = [
    [certify("issuer", { issuer: root }), REFUSALS.noAuthority],
    [certify("issuer", { issuer: root, kind: "version 1" }), REFUSALS.version1Issuer],
    [certify("issuer", { issuer: root, kind: "authority", isExpired: true }), REFUSALS.expired],
    [certify("root", { kind: "authority" }), REFUSALS.unsigned],
  ] as const;
  for (const [issuer, why] of issuers) {
    assert.equal(refusal([certify("server", { issuer }), issuer]), why);
  }
});

Deno.test("serverCheck() refuses a root that is not valid now, or may not issue (tls.SC2)", () => {
  const roots = [
    [{ kind: "authority", isExpired: true }, REFUSALS.expiredAuthority],
    [{ kind: "authority", isEarly: true }, REFUSALS.early],
    [{ kind: "authority without keyCertSign" }, REFUSALS.noAuthority],
    [{ kind: "server" }, REFUSALS.noAuthority],
  ] as const;
  for (const [wishes, why] of roots) {
    const unfit = certify("root", wishes);
    const between = certify("between", { issuer: unfit, kind: "authority" });
    assert.equal(refusal([certify("server", { issuer: unfit })], [unfit]), why);
    assert.equal(refusal([certify("server", { issuer: between })], [between, unfit]), why);
    assert.equal(refusal([certify("server", { issuer: root })], [unfit, root]), undefined);
  }
});

Deno.test("serverCheck() takes names in an older encoding", () => {
  const old = certify("Bücher AG", { kind: "authority" });
  assert.equal(refusal([certify("Bücher", { issuer: old })], [old]), undefined);
  assert.equal(refusal([certify("server", { issuer: root })], [old, root]), undefined);
  assert.equal(refusal([certify("server", { issuer: old }), old]), REFUSALS.unsigned);
});

Deno.test("serverCheck() verifies the signature of an RSA key of 8192 bits", () => {
  const file = fileURLToPath(import.meta.resolve("./testing/long_rsa_chain.pem"));
  const [{ raw }, ...roots] = readCertificates(file);
  const trusted = roots.map(({ raw }) => ({ der: raw }));
  assert.equal(refusal([{ der: raw }], trusted), undefined);
  for (const at of [raw.indexOf("server"), raw.length - 1]) {
    const der = Buffer.from(raw.with(at, raw[at]! ^ 1));
    assert.equal(refusal([{ der }], trusted), REFUSALS.unsignedByLongRsa);
  }
});

Deno.test("serverCheck() refuses a signed certificate in another encoding (tls.SC1)", () => {
  const { der } = certify("a server with a name that is long enough for two bytes of length", {
    issuer: root,
  });
  assert.deepEqual([der[1], refusal([{ der }])], [0x82, undefined]);
  const variants = [
    Buffer.concat([der, Buffer.from([0, 0])]),
    Buffer.concat([Buffer.from([0x30, 0x83, 0]), der.subarray(2)]),
    der.subarray(0, -1),
  ];
  for (const der of variants) assert.equal(refusal([{ der }]), REFUSALS.unreadable);
});

Deno.test("serverCheck() knows the signatures that authorities use", {
  ignore: !isInstalled("openssl"),
}, async () => {
  await using stack = new AsyncDisposableStack();
  const cwd = stack.adopt(
    await Deno.makeTempDir(),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const make = async (name: string, options: string) => {
    const args =
      `req -x509 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.pem -newkey ${options}`;
    await new Deno.Command("openssl", { args: args.split(" "), cwd }).output();
    return { der: new X509Certificate(await Deno.readTextFile(`${cwd}/${name}.pem`)).raw };
  };
  const schemes = {
    "rsa:2048": ["-sha256", "-sha384 -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:48"],
    "ec -pkeyopt ec_paramgen_curve:P-384": ["-sha256"],
    "ed25519": ["-batch"],
    "ec -pkeyopt ec_paramgen_curve:P-521": ["-sha384", "-sha512", "-sha256"],
  };
  const refusals = [];
  for (const [key, digests] of Object.entries(schemes)) {
    const ca = await make("ca", key);
    for (const digest of digests) {
      refusals.push(
        refusal([await make("server", `ed25519 -CA ca.pem -CAkey ca.key ${digest}`)], [ca]),
      );
    }
  }
  assert.deepEqual(refusals, [...Array(6).fill(undefined), REFUSALS.unsignedByP521]);
});

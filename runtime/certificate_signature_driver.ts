/**
 * CertificateSignature: tells whether one certificate's key has signed another, in the schemes that Deno's TLS takes.
 *
 * Deno's `X509Certificate.verify` fails with RSA-PSS and P-521, and takes SHA-1. Its `node:crypto` loads no RSA key
 * above 4096 bits. X.509 libraries build on WebCrypto, whose answer would come after the connection is in use.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import { builtinModule } from "./builtin_module_driver.ts";
import { REFUSALS } from "./certificate_advice.ts";
import { type CertificateParts, partsOf } from "./certificate_encoding.ts";

/** The longest RSA key that Deno's `node:crypto` loads. */
export const RSA_BITS_MAX = 4096;
/** The limits of Deno's TLS. They also bound the work that a server can cause. */
const LONG_RSA = { bitsMax: 8192, exponentMax: 2n ** 33n };
/** `info` names the digest inside an RSA signature (RFC 8017 §9.2, note 1). */
const DIGESTS = [
  { name: "sha256", bytes: 32, info: "3031300d060960864801650304020105000420" },
  { name: "sha384", bytes: 48, info: "3041300d060960864801650304020205000430" },
  { name: "sha512", bytes: 64, info: "3051300d060960864801650304020305000440" },
];

export function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  const parts = partsOf(certificate.raw);
  if (!parts) return false;
  const { bits = 0, modulus, exponent = "0" } = issuer.toLegacyObject();
  if (bits > RSA_BITS_MAX) {
    return fitsLongRsaKey(parts, { n: BigInt(`0x${modulus}`), e: BigInt(exponent) });
  }
  const { verify, constants } = builtinModule("node:crypto");
  return DIGESTS.some(({ name, bytes }) =>
    [{}, { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: bytes }].some((scheme) => {
      try {
        return verify(name, parts.signed, { key: issuer.publicKey, ...scheme }, parts.signature);
      } catch {
        return false;
      }
    })
  );
}

/** The refusal to give if {@link hasSigned} can miss a true signature of this issuer. */
export function doubtAbout(issuer: X509Certificate): string | undefined {
  const { bits = 0, asn1Curve } = issuer.toLegacyObject();
  if (bits > RSA_BITS_MAX) return REFUSALS.unsignedByLongRsa;
  return asn1Curve === "secp521r1" ? REFUSALS.unsignedByP521 : undefined;
}

/** RFC 8017 §8.2.2: builds the whole padded digest and compares it, so nothing in the signature is parsed. */
function fitsLongRsaKey(parts: CertificateParts, { n, e }: { n: bigint; e: bigint }): boolean {
  const { createHash } = builtinModule("node:crypto");
  const { Buffer } = builtinModule("node:buffer");
  const bits = n.toString(2).length;
  const signature = BigInt(`0x0${Buffer.from(parts.signature).toString("hex")}`);
  if (bits > LONG_RSA.bitsMax || e < 3n || e > LONG_RSA.exponentMax || signature >= n) return false;
  let power = 1n;
  for (const bit of e.toString(2)) power = power * power * (bit === "1" ? signature : 1n) % n;
  return DIGESTS.some(({ name, info }) => {
    const digest = `00${info}${createHash(name).update(parts.signed).digest("hex")}`;
    return power === BigInt(`0x0001${digest.padStart(2 * (Math.ceil(bits / 8) - 2), "f")}`);
  });
}

/**
 * Certificates: makes X.509 certificates for 127.0.0.1, also those that `openssl` makes only in some of its versions.
 * @module
 */
import { Buffer } from "node:buffer";
import { generateKeyPairSync, type KeyObject, sign } from "node:crypto";

export interface Certificate {
  readonly name: string;
  readonly der: Buffer;
  readonly key: KeyObject;
}

interface Wishes {
  /** Default: the certificate itself. */
  readonly issuer?: Certificate;
  /** Version 1 has no extensions, so it doesn't say whether it is an authority's. */
  readonly kind?: "server" | "authority" | "authority without keyCertSign" | "version 1";
  readonly isExpired?: boolean;
  readonly isEarly?: boolean;
}

const hex = (text: string) => Buffer.from(text, "hex");
const ECDSA_WITH_SHA256 = hex("300a06082a8648ce3d040302");
const VERSION_3 = hex("a003020102");
const EXTENSIONS = {
  server: hex("300f0603551d110408300687047f000001"),
  authority: hex("300f0603551d130101ff040530030101ff"),
  "authority without keyCertSign": hex(
    "300f0603551d130101ff040530030101ff300b0603551d0f040403020780",
  ),
};

export function certify(
  name: string,
  { issuer, kind = "server", isExpired, isEarly }: Wishes,
): Certificate {
  const { publicKey, privateKey: key } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const years = [isEarly ? 2048 : 2001, isExpired ? 2002 : 2049];
  const signed = sequence(
    ...kind === "version 1" ? [] : [VERSION_3],
    hex("020101"),
    ECDSA_WITH_SHA256,
    nameOf(issuer?.name ?? name),
    sequence(...years.map((year) => element(0x17, Buffer.from(`${year}0101000000Z`.slice(2))))),
    nameOf(name),
    publicKey.export({ type: "spki", format: "der" }),
    ...kind === "version 1" ? [] : [element(0xa3, sequence(EXTENSIONS[kind]))],
  );
  const signature = element(0x03, hex("00"), sign("sha256", signed, issuer?.key ?? key));
  return { name, der: sequence(signed, ECDSA_WITH_SHA256, signature), key };
}

export function pemOf(...chain: readonly Pick<Certificate, "der">[]): string {
  return chain.map(({ der }) =>
    `-----BEGIN CERTIFICATE-----\n${der.toString("base64").replace(/.{1,64}/g, "$&\n")}` +
    "-----END CERTIFICATE-----\n"
  ).join("");
}

/** As a T61String, an older encoding that is not UTF-8, if it has an umlaut. */
function nameOf(name: string): Buffer {
  const text = element(/[äöü]/.test(name) ? 0x14 : 0x0c, Buffer.from(name, "latin1"));
  return sequence(element(0x31, sequence(hex("0603550403"), text)));
}

function sequence(...parts: readonly Buffer[]): Buffer {
  return element(0x30, ...parts);
}

function element(tag: number, ...parts: readonly Buffer[]): Buffer {
  const { length } = Buffer.concat(parts);
  const size = length < 0x80
    ? [length]
    : length < 0x100
    ? [0x81, length]
    : [0x82, length >> 8, length];
  return Buffer.concat([Buffer.from([tag, ...size]), ...parts]);
}

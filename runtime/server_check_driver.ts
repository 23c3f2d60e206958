/**
 * ServerCheck: decides whether to trust a server's certificate. Every connection through `node:tls` or `node:https`
 * gives it as `checkServerIdentity`, which runs before anything is sent, also when a session is resumed.
 *
 * Intuition: Deno's TLS library can't read certificates of X.509 version 1, or oddly encoded ones. If a server sends
 * one, anywhere in its chain, and the connection names its authorities, Deno only compares the issuers' names. If it is
 * the server's own, Deno doesn't even check that the server has its key, so anybody could show a copy. `fetch` has
 * neither flaw.
 *
 * Invariant: tls.SC1. The server's own certificate is of version 3 and strictly encoded, whoever signed it.
 * tls.SC2. Signatures lead from it to one of the authorities that the connection names.
 * Source: Deno 2.9, ext/node/ops/tls_wrap.rs.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, PeerCertificate, TLSSocket } from "node:tls";
import { builtinModule } from "./builtin_module_driver.ts";
import { REFUSALS } from "./certificate_advice.ts";
import { encodingProblem, signedPartsOf } from "./certificate_encoding.ts";

/** Returns an error to refuse the server. */
export type ServerCheck = (host: string, certificate: PeerCertificate) => Error | undefined;

/** The options of a connection, with the authorities that a library or Deno has added to ours. */
interface FinalOptions {
  readonly ca?: unknown;
  readonly secureContext?: { readonly context?: { readonly ca?: unknown } };
}

/** Further certificates of a server are not looked at: each is tried as the issuer of each other. */
const CHAIN_MAX = 16;
const CERTIFICATE = /-----BEGIN [A-Z\d ]*CERTIFICATE-----([^-]+)/g;

/** The value for `checkServerIdentity`. `checkName` takes the place of the usual check of the host's name. */
export function serverCheck(
  checkName: ServerCheck = builtinModule("node:tls").checkServerIdentity,
): ServerCheck {
  // The worker library also runs in Node.js, whose own checks suffice.
  if (!("Deno" in globalThis)) return checkName;
  surviveUnreadableChains();
  return function (this: FinalOptions, host, certificate) {
    try {
      const ca = this.secureContext?.context?.ca ?? this.ca;
      const problem = encodingProblem(certificate.raw) ?? // (tls.SC1)
        (ca ? chainProblem(sentWith(certificate), authoritiesIn(ca)) : undefined); // (tls.SC2)
      return problem === undefined ? checkName(host, certificate) : new Error(problem);
    } catch (cause) {
      return new Error(REFUSALS.unreadable, { cause });
    }
  };
}

let survivesUnreadableChains = false;

/**
 * Deno reads the chain before it calls the check. An exception there would skip the check, send what waits to be sent,
 * and end the process. An empty certificate is refused by every check.
 */
function surviveUnreadableChains(): void {
  if (survivesUnreadableChains) return;
  survivesUnreadableChains = true;
  const { prototype } = builtinModule("node:tls").TLSSocket;
  prototype.getPeerCertificate = new Proxy(prototype.getPeerCertificate, {
    apply(read, socket: TLSSocket, args) {
      try {
        return Reflect.apply(read, socket, args);
      } catch {
        return {};
      }
    },
  });
}

/** What the server sent, its own certificate first. */
function sentWith(own: PeerCertificate): X509Certificate[] {
  const { X509Certificate } = builtinModule("node:crypto");
  const chain = new Set([own as DetailedPeerCertificate]);
  for (const { issuerCertificate } of chain) {
    if (issuerCertificate && chain.size < CHAIN_MAX) chain.add(issuerCertificate);
  }
  return Array.from(chain, ({ raw }) => new X509Certificate(raw));
}

/** `ca` is PEM: texts or buffers. Like Deno, this skips what it can't read. */
function authoritiesIn(ca: unknown): X509Certificate[] {
  const { X509Certificate } = builtinModule("node:crypto");
  const { Buffer } = builtinModule("node:buffer");
  return [...[ca].flat().join("\n").matchAll(CERTIFICATE)].flatMap(([, base64 = ""]) => {
    try {
      return [new X509Certificate(Buffer.from(base64, "base64"))];
    } catch {
      return [];
    }
  });
}

/** Deno still reports an issuer's constraints, such as those on names, whatever else is in the chain. */
function chainProblem(
  sent: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): string | undefined {
  let problem: string = REFUSALS.unsigned;
  const reached = new Set(sent.slice(0, 1));
  for (const certificate of reached) {
    if (Date.parse(certificate.validTo) < Date.now()) {
      problem = REFUSALS.expired;
      continue;
    }
    const vouches = (one: X509Certificate) =>
      one.raw.equals(certificate.raw) || hasSigned(one, certificate);
    if (authorities.some(vouches)) return undefined;
    if ([...authorities, ...sent].some((one) => mayHaveSignedWithP521(one, certificate))) {
      problem = REFUSALS.unsignedByP521;
    }
    for (const issuer of sent.filter((one) => !reached.has(one) && hasSigned(one, certificate))) {
      if (issuer.ca) reached.add(issuer);
      else if (encodingProblem(issuer.raw) === REFUSALS.version1) problem = REFUSALS.version1Issuer;
    }
  }
  return problem;
}

/** Deno's `X509Certificate.verify` fails with RSA-PSS and P-521, so each scheme that its TLS takes is tried. */
function hasSigned(issuer: X509Certificate, certificate: X509Certificate): boolean {
  const parts = issuer.subject === certificate.issuer && signedPartsOf(certificate.raw);
  if (!parts) return false;
  const { verify, constants } = builtinModule("node:crypto");
  return [256, 384, 512].some((bits) =>
    [{}, { padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: bits / 8 }].some((scheme) => {
      try {
        return verify(
          `sha${bits}`,
          parts.signed,
          { key: issuer.publicKey, ...scheme },
          parts.signature,
        );
      } catch {
        return false;
      }
    })
  );
}

function mayHaveSignedWithP521(issuer: X509Certificate, certificate: X509Certificate): boolean {
  return issuer.subject === certificate.issuer &&
    issuer.publicKey.asymmetricKeyDetails?.namedCurve === "secp521r1";
}

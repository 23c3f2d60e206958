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
 * tls.SC2. Signatures lead from it to one of the authorities that the connection names. Each certificate on the way
 * is valid now, and each issuer may issue; Deno asks neither of a root.
 * Source: Deno 2.9, ext/node/ops/tls_wrap.rs.
 * @module
 */
import type { X509Certificate } from "node:crypto";
import type { DetailedPeerCertificate, PeerCertificate, TLSSocket } from "node:tls";
import { builtinModule } from "./builtin_module_driver.ts";
import { REFUSALS } from "./certificate_advice.ts";
import { encodingProblem, partsOf } from "./certificate_encoding.ts";
import { doubtAbout, hasSigned } from "./certificate_signature_driver.ts";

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
      // Deno also reads the socket's authorities, and one of those may be the unreadable one.
      for (const source of [socket, { _handle: Reflect.get(socket, "_handle") }]) {
        try {
          return Reflect.apply(read, source, args);
        } catch {
          continue;
        }
      }
      return {};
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
  const isTrusted = ({ raw }: X509Certificate) => authorities.some((one) => one.raw.equals(raw));
  const known = [...authorities, ...sent].map((one) => ({ one, name: partsOf(one.raw)?.subject }));
  let problem: string | undefined;
  const reached = new Set(sent.slice(0, 1));
  for (const certificate of reached) {
    const untimely = timeProblem(certificate, isTrusted(certificate));
    problem ??= untimely;
    const names = partsOf(certificate.raw);
    if (untimely || !names) continue;
    if (isTrusted(certificate) && names.issuer === names.subject) return undefined;
    const named = known.flatMap(({ one, name }) => name === names.issuer ? [one] : []);
    const issuers = named.filter((one) => hasSigned(one, certificate));
    // A CA file may have an intermediate authority without its root.
    if (isTrusted(certificate) && !issuers.some(isTrusted)) return undefined;
    if (issuers.length === 0) problem ??= named.map(doubtAbout).find(Boolean);
    for (const issuer of issuers.filter((one) => !reached.has(one))) {
      const unfit = issuerProblem(issuer, isTrusted(issuer));
      problem ??= unfit;
      if (!unfit) reached.add(issuer);
    }
  }
  return problem ?? REFUSALS.unsigned;
}

function timeProblem({ validFrom, validTo }: X509Certificate, isTrusted: boolean) {
  if (Date.parse(validFrom) > Date.now()) return REFUSALS.early;
  const expired = isTrusted ? REFUSALS.expiredAuthority : REFUSALS.expired;
  return Date.parse(validTo) < Date.now() ? expired : undefined;
}

/** Like OpenSSL, this takes a trusted one without `CA:TRUE` if it is of version 1, or its key usage allows it. */
function issuerProblem({ raw, ca, keyUsage }: X509Certificate, isTrusted: boolean) {
  if (encodingProblem(raw) === REFUSALS.version1) {
    return isTrusted ? undefined : REFUSALS.version1Issuer;
  }
  const mayIssue = keyUsage ? keyUsage.includes("KeyCertSign") && (ca || isTrusted) : ca;
  return mayIssue ? undefined : REFUSALS.noAuthority;
}

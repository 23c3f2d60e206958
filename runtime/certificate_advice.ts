/**
 * CertificateAdvice: why a server's certificate was refused, and what to do, for the errors of `node:tls`, of `fetch`
 * and of our own check.
 * @module
 */

/** The messages of our own check. */
export const REFUSALS = {
  version1: "the server's certificate is of X.509 version 1",
  version1Issuer: "the server's certificate was issued with one of X.509 version 1",
  unsigned: "no trusted authority signed the server's certificate",
  unsignedByP521: "no trusted authority signed the server's certificate, or one with a P-521 key " +
    "did so with SHA-256, which Deno can't verify (sign with -sha512)",
  unsignedByLongRsa: "no trusted authority signed the server's certificate, or one with an RSA " +
    "key above 4096 bits did so with PSS, which Deno can't verify (sign without PSS)",
  noAuthority: "the server's certificate was issued with one that may not issue certificates",
  expired: "a certificate of the server has expired",
  expiredAuthority: "the trusted certificate that vouches for the server has expired",
  early: "a certificate of the server or of its authority is not yet valid",
  unreadable: "the server sent a malformed certificate",
} as const;

const REISSUE = "issue it again as version 3, see docs/reference/tls.md";

/** The advice for `error` or one of its causes. `setting` is where the user names the authorities to trust. */
export function certificateAdvice(error: unknown, setting: string): string | undefined {
  const trust = `set ${setting} to its CA certificate`;
  const advice: readonly (readonly [RegExp, string])[] = [
    [/X\.509 version 1/, REISSUE],
    [/UnsupportedCertVersion/, `a certificate of the server is of X.509 version 1: ${REISSUE}`],
    [/malformed certificate/, "check the server's certificate file"],
    [/may not issue certificates/, "use an authority with CA:TRUE and the key usage keyCertSign"],
    [/vouches for the server/, `set ${setting} to a renewed one, or correct this machine's clock`],
    [/certificate .*not (yet valid|valid yet)/, "check its start date and this machine's clock"],
    [
      /certificate (of the server )?(has )?expired|peer certificate: Expired/,
      "renew the server's expired certificate, or correct this machine's clock",
    ],
    // Deno has this one message for several causes.
    [
      /unable to verify the first/,
      "the server's certificate has expired, is of X.509 version 1, or was signed by an authority " +
      `that isn't trusted: renew it, or ${trust} (docs/reference/tls.md has rarer causes)`,
    ],
    [/no trusted authority signed/, trust],
    [
      /self.signed cert|unable to get (local )?issuer|UnknownIssuer|certificate: BadSignature|certificate signature failure/,
      `${REFUSALS.unsigned}: ${trust}`,
    ],
    [
      /unsupported certificate purpose/,
      "the server's certificate is not for servers, or its issuer may not issue certificates or " +
      "is of X.509 version 1: issue it again, see docs/reference/tls.md",
    ],
    // Where Deno has no message, it gives OpenSSL's code.
    [
      /path length constraint|unhandled critical extension|(^|: )CERT_[A-Z_]+/m,
      "the server's certificate was refused: see docs/reference/tls.md",
    ],
  ];
  const text = textOf(error);
  return advice.find(([pattern]) => pattern.test(text))?.[1];
}

/** `message`, followed by the advice if it is about a refused certificate. */
export function withCertificateAdvice(message: string, setting: string): string {
  const advice = certificateAdvice(message, setting);
  return advice === undefined ? message : `${message}; ${advice}`;
}

function textOf(error: unknown): string {
  return error instanceof Error ? `${error.message}\n${textOf(error.cause ?? "")}` : String(error);
}

/**
 * CertificateEncoding: tells whether a certificate is of X.509 version 3, and has nothing around its signed part that
 * others could have changed. It reads only what Deno's `X509Certificate` doesn't tell.
 *
 * Source: RFC 5280 §4.1; X.690 §10.1 (a length has the fewest bytes possible).
 * @module
 */
import { REFUSALS } from "./certificate_advice.ts";

const SEQUENCE = 0x30;
const BIT_STRING = 0x03;
/** The first field of the signed part. Version 1 has no such field. */
const VERSION_3 = [0xa0, 3, 2, 1, 2];

interface Element {
  readonly tag: number | undefined;
  readonly bytes: Uint8Array;
  readonly content: Uint8Array;
}

/** Why the certificate with the bytes `der` is refused, if it is. */
export function encodingProblem(der: Uint8Array | undefined): string | undefined {
  const [whole, ...trailing] = elementsOf(der);
  const [signed, algorithm, signature, ...more] = elementsOf(whole?.content);
  if (!signed || !algorithm || !signature) return REFUSALS.unreadable;
  if (VERSION_3.some((byte, at) => signed.content[at] !== byte)) return REFUSALS.version1;
  const signedAlgorithm = elementsOf(signed.content)[2];
  const isStrict = trailing.length + more.length === 0 &&
    whole?.tag === SEQUENCE && algorithm.tag === SEQUENCE &&
    algorithm.content.join() === signedAlgorithm?.content.join() &&
    signature.tag === BIT_STRING && signature.content[0] === 0;
  return isStrict ? undefined : REFUSALS.unreadable;
}

export interface CertificateParts {
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
  /** Names as lists of bytes, to compare: Deno can't read those in older encodings as text. */
  readonly issuer: string;
  readonly subject: string;
}

export function partsOf(der: Uint8Array): CertificateParts | undefined {
  const [signed, , signature] = elementsOf(elementsOf(der)[0]?.content);
  const [, issuer, , subject] = elementsOf(signed?.content).filter(({ tag }) => tag === SEQUENCE);
  return signed && signature && issuer && subject && {
    signed: signed.bytes,
    signature: signature.content.subarray(1),
    issuer: issuer.bytes.join(),
    subject: subject.bytes.join(),
  };
}

/** The elements that fill `bytes`; none if one is cut off, longer than 64 KiB or not strictly encoded. */
function elementsOf(bytes: Uint8Array = new Uint8Array()): Element[] {
  const elements: Element[] = [];
  for (let at = 0; at < bytes.length;) {
    const [tag, first = 0x80, second = 0, third = 0] = bytes.subarray(at, at + 4);
    const [head, length] = first < 0x80
      ? [2, first]
      : first === 0x81 && second >= 0x80
      ? [3, second]
      : first === 0x82 && second > 0
      ? [4, second * 256 + third]
      : [0, Infinity];
    const start = at + head;
    at = start + length;
    if (at > bytes.length) return [];
    elements.push({
      tag,
      bytes: bytes.subarray(start - head, at),
      content: bytes.subarray(start, at),
    });
  }
  return elements;
}

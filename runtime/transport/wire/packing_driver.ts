/**
 * Packing: bodies as MessagePack, and back.
 *
 * Plain data, `Uint8Array`s and `Date`s survive, as does `undefined` in objects; −0 becomes 0. Instances of classes
 * become plain objects, functions can't be packed. The library's record extension is off when packing, so that a body
 * can be read without what came before it.
 *
 * Not here: the bound on a body's size (`exchange_driver.ts`).
 * @module
 */
import { Packr } from "../../deps.ts";

/** Binary data is copied, because the receive buffer is reused. */
const packer = new Packr({ useRecords: false, mapsAsObjects: true, copyBuffers: true });

/**
 * Packs `body`; throws when it can't be packed. Not in the library's mode that reuses the buffer: that adds properties to
 * a buffer that all packers share, after which V8 may write each byte by its slowest path, also those for Redis.
 */
export function packBody(body: unknown): Uint8Array {
  return packer.pack(body);
}

/** Unpacks the bytes from `start` to `end`; throws when they aren't exactly one body. */
export function unpackBody(bytes: Uint8Array, start: number, end: number): unknown {
  return packer.unpack(bytes, { start, end });
}

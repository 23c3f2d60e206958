/**
 * Archive: what is checked of a workbook's file before it is unpacked: its format, and its unpacked size.
 *
 * An .xlsx file is a ZIP archive, whose directory states the size of each part. The reader unpacks no part beyond that
 * size, so their sum bounds the work even if the directory lies.
 *
 * Source: PKWARE, APPNOTE 4.3.7, 4.3.12, 4.3.16 and 4.5.3.
 * @module
 */
import { Buffer } from "node:buffer";
import { inflateRawSync } from "node:zlib";
import { FileError } from "../file_error.ts";

interface Part {
  readonly name: string;
  readonly isDeflated: boolean;
  readonly packedBytes: number;
  readonly bytes: number;
  /** Of its local header. */
  readonly offset: number;
}

const END_OF_DIRECTORY = Buffer.from("PK\x05\x06");
const DIRECTORY_ENTRY = 0x02014b50;
/** In place of a number that is in a ZIP64 field. */
const IN_ZIP64 = 0xffff_ffff;
/** An empty part takes a few bytes when it is deflated. */
const EMPTY_BYTES_MAX = 16;
const MIB = 1024 * 1024;

const SAVE_AGAIN = "save it as .xlsx or CSV";
const OTHER_FORMATS: readonly (readonly [part: string, what: string])[] = [
  ["content.xml", `is an OpenDocument file (.ods): ${SAVE_AGAIN}`],
  ["xl/workbook.bin", `is a binary Excel workbook (.xlsb): ${SAVE_AGAIN}`],
  ["Index/Document.iwa", "is an Apple Numbers file: export it to Excel or CSV"],
];

/** The message for a file that begins as a workbook, but isn't whole. */
export const DAMAGED = "is a damaged or incomplete workbook: open it, and save it again";

/** What the reader needs to be told of a workbook. */
export interface Outline {
  /** The program that wrote it asks for its formulas to be calculated when it is opened. */
  readonly isUncalculated: boolean;
  /** The places of the sheets that are a chart or a macro, which the reader would take for damaged. */
  readonly withoutCells: readonly number[];
}

/** Throws {@link FileError} unless `file` is an .xlsx workbook of at most `bytesMax` when unpacked. */
export function checkArchive(file: Uint8Array, bytesMax: number): Outline {
  const bytes = Buffer.from(file.buffer, file.byteOffset, file.length);
  // Excel keeps both old and encrypted workbooks in another container than ZIP.
  if (bytes.toString("latin1", 0, 2) !== "PK") {
    throw new FileError(
      bytes.includes(Buffer.from("EncryptedPackage", "utf16le"))
        ? "is protected by a password: save a copy without one"
        : `is an old Excel workbook (.xls): ${SAVE_AGAIN}`,
    );
  }
  const parts = unlessDamaged(() => partsOf(bytes));
  const workbook = parts.find(({ name }) => /^xl\/workbook\d*\.xml$/i.test(name));
  if (workbook === undefined) {
    const other = OTHER_FORMATS.find(([part]) => parts.some(({ name }) => name === part));
    throw new FileError(other?.[1] ?? "is a ZIP archive, not an Excel workbook: unpack it first");
  }
  const unpacked = parts.reduce((sum, part) => sum + part.bytes, 0);
  if (unpacked > bytesMax) {
    throw new FileError(
      `unpacks to ${Math.ceil(unpacked / MIB)} MiB, more than the ${bytesMax / MIB} MiB ` +
        "limit for workbooks: save the sheet as CSV, or split it",
    );
  }
  const links = parts.find(({ name }) => name === `xl/_rels/${workbook.name.slice(3)}.rels`);
  return unlessDamaged(() => outlineOf(textOf(workbook, bytes), links ? textOf(links, bytes) : ""));
}

/** `workbook` lists the sheets with ids, and `links` says what kind of part each id is. */
function outlineOf(workbook: string, links: string): Outline {
  const tags = (xml: string, name: string) =>
    xml.match(new RegExp(`<(?:\\w+:)?${name}\\s[^<]*`, "g")) ?? [];
  const idOf = (tag: string) => /(?:\sId|:id)="([^"]*)"/.exec(tag)?.[1];
  const others = new Set(
    tags(links, "Relationship").filter((tag) => /(chart|dialog|macro)sheet"/i.test(tag)).map(idOf),
  );
  return {
    isUncalculated: /\bfullCalcOnLoad="(1|true)"/.test(workbook),
    withoutCells: tags(workbook, "sheet").flatMap((tag, at) => others.has(idOf(tag)) ? [at] : []),
  };
}

function unlessDamaged<Value>(read: () => Value): Value {
  try {
    return read();
  } catch {
    throw new FileError(DAMAGED);
  }
}

/** Throws if the directory is broken. */
function partsOf(bytes: Buffer): readonly Part[] {
  const end = bytes.lastIndexOf(END_OF_DIRECTORY, -22);
  if (end < 0) throw new RangeError("no directory");
  let at = bytes.readUInt32LE(end + 16);
  const isZip64 = bytes.readUInt16LE(end + 10) === 0xffff ||
    [at, bytes.readUInt32LE(end + 12)].includes(IN_ZIP64);
  if (isZip64) at = longAt(bytes, longAt(bytes, end - 12) + 48);
  const parts: Part[] = [];
  while (bytes.readUInt32LE(at) === DIRECTORY_ENTRY) {
    const nameEnd = at + 46 + bytes.readUInt16LE(at + 28);
    const extraEnd = nameEnd + bytes.readUInt16LE(at + 30);
    const longs = zip64Numbers(bytes.subarray(nameEnd, extraEnd));
    const [size = NaN, packedBytes = NaN, offset = NaN] = [24, 20, 42]
      .map((field) => bytes.readUInt32LE(at + field))
      .map((value) => value === IN_ZIP64 ? longs.shift() : value);
    const isDeflated = bytes.readUInt16LE(at + 10) !== 0;
    // The reader would take a size of 0 for an unknown one, and unpack without a bound.
    const isSized = packedBytes > 0 && (size > 0 || packedBytes <= EMPTY_BYTES_MAX);
    const name = bytes.toString("utf8", at + 46, nameEnd);
    if (!(size >= 0) || (isDeflated && !isSized)) throw new RangeError(`${name} has no size`);
    parts.push({ name, isDeflated, packedBytes, bytes: isDeflated ? size : packedBytes, offset });
    at = extraEnd + bytes.readUInt16LE(at + 32);
  }
  return parts;
}

/** The numbers of the ZIP64 field among an entry's extra fields. */
function zip64Numbers(extra: Buffer): number[] {
  for (let at = 0; at + 4 <= extra.length; at += 4 + extra.readUInt16LE(at + 2)) {
    if (extra.readUInt16LE(at) !== 1) continue;
    const length = Math.floor(extra.readUInt16LE(at + 2) / 8);
    return Array.from({ length }, (_, index) => longAt(extra, at + 4 + index * 8));
  }
  return [];
}

function longAt(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at));
}

function textOf({ offset, packedBytes, bytes: size, isDeflated }: Part, bytes: Buffer): string {
  const from = offset + 30 + bytes.readUInt16LE(offset + 26) + bytes.readUInt16LE(offset + 28);
  const packed = bytes.subarray(from, from + packedBytes);
  return (isDeflated ? inflateRawSync(packed, { maxOutputLength: size }) : packed).toString();
}

/**
 * The contents of a file to import, as the command line and the API supply them.
 * @module
 */

/** A piece of a text, with how many bytes of it have been read by then. */
export interface TextPiece {
  readonly text: string;
  readonly bytesRead: number;
}

/** A text that is read piece by piece. */
export interface TextInput {
  /** Bytes in all; null: nobody knows (stdin). */
  readonly bytes: number | null;
  readonly pieces: AsyncIterable<TextPiece>;
}

/** A text, or the whole of a file that may be a workbook. */
export type FileInput = TextInput | { readonly bytes: number; readonly workbook: Uint8Array };

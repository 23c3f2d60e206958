/**
 * FileError: why a file that people bring cannot be understood.
 * @module
 */

/** The message is for whoever brings the file, and stands behind its name and a colon. */
export class FileError extends Error {
  override readonly name = "FileError";
}

/** One of a workbook's `sheets` must be chosen. */
export class SheetChoiceError extends FileError {
  constructor(message: string, readonly sheets: readonly string[]) {
    super(message);
  }
}

/** No row is the header of a table of jobs, so the text may be something else. */
export class NoHeaderError extends FileError {}

/** What `read` gives; where it throws, a {@link FileError} says `problem` and why. */
export function orFileError<Value>(problem: string, read: () => Value): Value {
  try {
    return read();
  } catch (error) {
    throw new FileError(`${problem}: ${error instanceof Error ? error.message : error}`);
  }
}

/**
 * EventReader: finds server-sent events in a text that comes in pieces.
 *
 * Source: WHATWG HTML, "Interpreting an event stream". An event has an `id` only if it states one, and `retry` is ignored.
 * @module
 */

/** An event as it was sent. */
export interface WrittenEvent {
  readonly event: string | undefined;
  readonly id: string | undefined;
  readonly data: string;
}

/** Returns the function that takes each piece. Comments and unfinished events give no call of `onEvent`. */
export function eventReader(onEvent: (event: WrittenEvent) => void): (piece: string) => void {
  let event: string | undefined, id: string | undefined, data: string | undefined;
  let unfinished = "";
  let isAfterReturn = false;
  return (piece) => {
    if (piece === "") return;
    // A piece may end between the two characters of a CRLF.
    const text = isAfterReturn && piece[0] === "\n" ? piece.slice(1) : piece;
    isAfterReturn = piece.endsWith("\r");
    const lines = text.split(text.includes("\r") ? /\r\n?|\n/ : "\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop()!;
    for (const line of lines) {
      if (line === "") {
        if (data !== undefined) onEvent({ event, id, data });
        event = id = data = undefined;
        continue;
      }
      const field = line.split(":", 1)[0]!;
      const value = line.slice(field.length + (line[field.length + 1] === " " ? 2 : 1));
      if (field === "data") data = data === undefined ? value : `${data}\n${value}`;
      else if (field === "event") event = value || undefined;
      else if (field === "id" && !value.includes("\0")) id = value;
    }
  };
}

/**
 * Output: redirects everything that handlers write to the console and to the process's output.
 *
 * Intuition: an executor-host has no terminal, and its output does not tell which job wrote it. Loggers write in many
 * ways: to the console, `process.stdout`, `Deno.stdout`, or the file descriptors 1 and 2. Node's modules for some of them take tens of ms to
 * load, so they are loaded when a handler first uses them.
 *
 * Not here: assigning the output to attempts (runner.ts).
 * @module
 */

/** Receives the output. */
export interface OutputListener {
  /** The arguments of one call of the console. */
  line(parts: readonly unknown[]): void;
  /** Text or its UTF-8, in pieces that need not be lines or whole characters. */
  text(text: string | Uint8Array): void;
}

type Write = (...args: unknown[]) => unknown;
/** The used part of Node's `process`. */
interface NodeProcess {
  getBuiltinModule(name: "node:console"): { readonly Console: new (options: object) => Console };
  getBuiltinModule(name: "node:fs"): Record<"write" | "writeSync", Write>;
}

/** The console's methods whose arguments are a line. */
const LINE_METHODS = ["debug", "error", "info", "log", "warn"] as const;
/** Those that create a text of their own, or have a state. */
const TEXT_METHODS = [
  ...["assert", "count", "countReset", "dir", "dirxml", "group", "groupCollapsed", "groupEnd"],
  ...["table", "time", "timeEnd", "timeLog", "trace"],
] as const;

/** Redirects everything that this realm prints to `listener`. */
export function redirectOutput(listener: OutputListener): void {
  const process = (globalThis as unknown as { process: NodeProcess }).process;
  redirectConsole(listener, process);
  const print = (data: unknown): number => {
    listener.text(data as string | Uint8Array);
    return typeof data === "string" ? new TextEncoder().encode(data).length : length(data);
  };
  for (const stream of [Deno.stdout, Deno.stderr]) redirectDeno(stream, print);
  for (const name of ["stdout", "stderr"]) redirectStream(process, { name, print });
}

function redirectConsole({ line, text }: OutputListener, process: NodeProcess): void {
  for (const method of LINE_METHODS) console[method] = (...parts) => line(parts);
  let full: Console | undefined;
  const stream = { write: text, on() {}, once() {}, removeListener() {}, listenerCount: () => 0 };
  const methods = console as unknown as Record<string, Write>;
  for (const method of TEXT_METHODS) {
    methods[method] = (...args) => {
      full ??= new (process.getBuiltinModule("node:console").Console)({ stdout: stream });
      return (full as unknown as Record<string, Write>)[method]?.(...args);
    };
  }
}

function redirectDeno(stream: typeof Deno.stdout, print: (data: unknown) => number): void {
  const writable = () => new WritableStream({ write: (chunk) => void print(chunk) });
  Object.defineProperties(stream, {
    write: { value: (data: Uint8Array) => Promise.resolve(print(data)) },
    writeSync: { value: print },
    writable: { get: writable },
  });
}

/** Node's stream of that name, created and redirected when it is first used, together with its descriptor. */
function redirectStream(
  process: NodeProcess,
  { name, print }: { readonly name: string; readonly print: (data: unknown) => number },
): void {
  const own = Object.getOwnPropertyDescriptor(process, name);
  let stream: { write: Write } | undefined;
  const get = () => {
    if (stream !== undefined) return stream;
    stream = own?.get?.call(process) as { write: Write };
    stream.write = (data, ...rest) => {
      print(data);
      answer(rest);
      return true;
    };
    redirectDescriptors(process.getBuiltinModule("node:fs"), print);
    return stream;
  };
  Object.defineProperty(process, name, { configurable: true, enumerable: true, get });
}

const redirected = new WeakSet<object>();

/** Redirects writes to the descriptors 1 and 2 through Node's file system module: some loggers use nothing else. */
function redirectDescriptors(
  fs: Record<"write" | "writeSync", Write>,
  print: (data: unknown) => number,
): void {
  if (redirected.has(fs)) return;
  redirected.add(fs);
  const { write, writeSync } = fs;
  fs.writeSync = (fd, data, ...rest) =>
    fd === 1 || fd === 2 ? print(part(data, rest)) : writeSync(fd, data, ...rest);
  fs.write = (fd, data, ...rest) => {
    if (fd !== 1 && fd !== 2) return write(fd, data, ...rest);
    answer(rest, [null, print(part(data, rest)), data]);
  };
}

function length(data: unknown): number {
  return (data as Uint8Array).byteLength;
}

/** Only a part of a buffer may be written: its offset and length follow it. */
function part(data: unknown, [offset, length]: readonly unknown[]): unknown {
  if (!(data instanceof Uint8Array) || typeof offset !== "number") return data;
  return data.subarray(offset, typeof length === "number" ? offset + length : undefined);
}

/** Calls the caller's callback, if there is one. */
function answer(args: readonly unknown[], values: readonly unknown[] = []): void {
  const callback = args.find((arg) => typeof arg === "function") as Write | undefined;
  if (callback) queueMicrotask(() => callback(...values));
}

/**
 * TextFile: reads text files that users provide; all code that reads such files goes through here.
 * @module
 */
import { builtinModule } from "../builtin_module_driver.ts";
import { textOf } from "./text.ts";

/** A test node may run in Node.js. */
const IS_DENO = "Deno" in globalThis;

/** Tells whether a read has failed because there is no such file. */
export function isNotFound(error: unknown): boolean {
  return IS_DENO
    ? error instanceof Deno.errors.NotFound
    : (error as { code?: string }).code === "ENOENT";
}

/** The file's text. Rejects as the platform does, and with a `TextError` when it holds none. */
export async function readTextFile(path: string): Promise<string> {
  return textOf(await (IS_DENO ? Deno : builtinModule("node:fs/promises")).readFile(path));
}

/** The same, synchronously. */
export function readTextFileSync(path: string): string {
  return textOf((IS_DENO ? Deno : builtinModule("node:fs")).readFileSync(path));
}

/** The same; undefined when there is no such file. */
export function readTextFileIfAny(path: string): string | undefined {
  try {
    return readTextFileSync(path);
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error;
  }
}

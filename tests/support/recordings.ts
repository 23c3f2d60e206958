/**
 * Recordings: what was recorded of a release, as compressed JSON. `gzip -dc FILE` shows one.
 * @module
 */
import { gunzipSync, gzipSync } from "node:zlib";

export async function writeRecording(file: URL, value: unknown): Promise<void> {
  await Deno.mkdir(new URL(".", file), { recursive: true });
  await Deno.writeFile(file, gzipSync(`${JSON.stringify(value, null, 2)}\n`, { level: 9 }));
}

export async function readRecording<Value>(file: URL): Promise<Value> {
  return JSON.parse(gunzipSync(await Deno.readFile(file)).toString());
}

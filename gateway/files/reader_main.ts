/**
 * ReaderMain: the process that reads one file. The request comes on standard input, and the outcome goes to standard
 * output, both as JSON.
 * @module
 */
import { readFile } from "./read_file.ts";

const outcome = await readFile(await new Response(Deno.stdin.readable).json());
await new Blob([JSON.stringify(outcome)]).stream().pipeTo(Deno.stdout.writable);

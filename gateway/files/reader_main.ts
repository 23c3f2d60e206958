/**
 * ReaderMain: the process that reads one file. It ends when its standard input is closed.
 * @module
 */
import { expose } from "./deps.ts";
import { PipeEndpoint } from "./pipe_endpoint.ts";
import { readFile } from "./read_file.ts";

expose(readFile, new PipeEndpoint(Deno.stdin.readable, Deno.stdout.writable));

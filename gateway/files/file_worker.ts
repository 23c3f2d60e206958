/**
 * FileWorker: the thread that reads one file.
 * @module
 */
import type { FileRequest } from "./file_request.ts";
import { readFile } from "./read_file.ts";

const port = globalThis as unknown as MessagePort;
port.onmessage = async ({ data }: MessageEvent<FileRequest>) =>
  port.postMessage(await readFile(data));

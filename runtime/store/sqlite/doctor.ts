/**
 * Doctor: checks the embedded store's file, and the file system that it is on, or will be.
 * @module
 */
import { accessSync, constants, existsSync, statfsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { ExamineRequest } from "../open_request.ts";
import { checkStoreFile, StoreInUseError } from "./store_file.ts";
import {
  error,
  type Finding,
  type Findings,
  mebibytes,
  NO_STORE,
  note,
  ok,
  reasonOf,
  warning,
} from "../../finding.ts";
import { pathOf } from "./kind.ts";

const IN_MEMORY = "memory: jobs are lost when the machine restarts";
const ON_NETWORK = "a network file system, whose locks SQLite can't rely on";
/** File systems that are unfit, by their numbers in Linux's statfs(2). */
const UNFIT: ReadonlyMap<number, string> = new Map([
  [0x01021994, IN_MEMORY],
  [0x858458f6, IN_MEMORY],
  [0x794c7630, "a container's own file system: jobs are lost with the container"],
  [0x6969, ON_NETWORK],
  [0xff534d42, ON_NETWORK],
  [0xfe534d42, ON_NETWORK],
]);
/** Room for the write-ahead log and about a million jobs, bytes. */
const FREE_BYTES_MIN = 2 ** 30;
/** A file that was changed further in the future means that the clock was set back, ms. */
const AHEAD_MS_MAX = 60_000;

/** Creates nothing. */
export function* examine({ store, shards, isNodeRunning }: ExamineRequest): Findings {
  const path = pathOf(store.url);
  if (path === ":memory:") {
    return yield warning("store.url", "jobs are lost when the node stops: use sqlite:PATH");
  }
  let folder = dirname(resolve(path));
  while (!existsSync(folder)) folder = dirname(folder);
  if (!Deno.statSync(folder).isDirectory) return yield error("disk", `${folder} is not a folder`);
  for (const one of [folder, path].filter((one) => existsSync(one))) {
    try {
      accessSync(one, constants.W_OK);
    } catch {
      return yield error("disk", `this user can't write to ${one}: change its owner or its mount`);
    }
  }
  const { type, bavail, bsize } = statfsSync(folder);
  if (UNFIT.has(type)) {
    yield warning("disk", `${folder} is in ${UNFIT.get(type)}; use a local disk or a block volume`);
  }
  const free = `${mebibytes(bavail * bsize)} are free in ${folder}`;
  yield bavail * bsize >= FREE_BYTES_MIN
    ? ok("disk", free)
    : warning("disk", `only ${free}, and jobs are rejected when the disk is full: free some space`);
  if (isNodeRunning) {
    yield note("store", `this node has ${path} open: to check the file and its records, stop it`);
  } else if (existsSync(path) && Deno.statSync(path).size > 0) yield* checkFile(path, shards);
  else yield NO_STORE;
}

function* checkFile(path: string, wanted: number): Generator<Finding> {
  const { mtime } = Deno.statSync(path);
  if (mtime !== null && mtime.getTime() > Date.now() + AHEAD_MS_MAX) {
    const when = mtime.toISOString();
    yield warning(
      "clock",
      `the store's last write is in the future, ${when}: synchronize the clock with NTP`,
    );
  }
  try {
    const { bytes, freeBytes, shards } = checkStoreFile(path);
    yield ok("store", `${path} is intact: ${mebibytes(bytes)}, ${mebibytes(freeBytes)} unused`);
    if (shards !== wanted) yield error("shards", `the store has ${shards}: set it to that number`);
  } catch (thrown) {
    yield thrown instanceof StoreInUseError
      ? warning("store", `${path} is in use, and was not checked: only one node can open it`)
      : error(
        "store",
        `${path}: ${reasonOf(thrown)}; docs/backups.md explains how to restore a backup`,
      );
  }
}

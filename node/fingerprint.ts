/**
 * Fingerprint: a digest by which `doctor` knows that the node at an address is the one that has a given store.
 *
 * Intuition: a node on a shared store has a session there, under its instance id. An embedded store can't be read while
 * a node has it open, but it can be open only once, so its file stands for that node. Anybody may read the
 * digest, so it must never be made of a path or an address: by trying, a stranger can find the numbers of the file's
 * device and inode, which are of no use.
 * @module
 */
import { statSync } from "node:fs";
import { isShared } from "../config/peer.ts";
import type { Config } from "../config/schema.ts";
import { sha256 } from "../runtime/builtin_module_driver.ts";
import type { InstanceId } from "../runtime/ids.ts";
import { pathOf } from "../runtime/store/sqlite/kind.ts";

/** Undefined: its store is in memory. */
export function nodeFingerprint(store: Config["store"], boot: InstanceId): string | undefined {
  return isShared(store) ? sessionFingerprint(boot) : fileFingerprint(store);
}

/** That of the node with this session. */
export function sessionFingerprint(boot: InstanceId): string {
  return digest(boot);
}

/** That of the node which has this embedded store open; undefined: there is no such file. */
export function fileFingerprint({ url }: Config["store"]): string | undefined {
  try {
    const { dev, ino } = statSync(pathOf(url));
    return digest(`${dev} ${ino}`);
  } catch {
    return undefined;
  }
}

function digest(text: string): string {
  return sha256(text).slice(0, 16);
}

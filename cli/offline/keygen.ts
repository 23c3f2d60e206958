/**
 * Keygen: `keygen FILE`: a new key file for the nodes of a cluster, or a step in changing its key.
 * @module
 */
import type { ProgramCommand } from "../command.ts";
import { keyFileText, newKeyPair } from "../../runtime/transport/zmq/key_file.ts";
import { reasonOf } from "../../runtime/finding.ts";
import { isRotationStep, rotateKey } from "./key_rotation.ts";

/** The command. */
export const KEYGEN_COMMAND: ProgramCommand = {
  takes: "FILE",
  summary: "generate the key file that a cluster's nodes share (works offline)",
  options: ["rotate"],
  examples: ["keygen cluster.key", "keygen cluster.key --rotate add"],
  run: async ({ operands, values }, world) => {
    const { code, text } = await keygen(operands, values.rotate);
    (code === 0 ? world.print : world.complain)(text);
    return code;
  },
};

/** Only its owner may read a secret. */
const MODE = 0o600;

/** What is printed, and the exit code: 0 written, 1 not written, 2 wrong arguments. */
export interface KeygenResult {
  readonly code: 0 | 1 | 2;
  readonly text: string;
}

/** Writes a new key pair to the file that `args` name, never over an existing one; or takes the step `rotate` there. */
export async function keygen(args: readonly string[], rotate?: string): Promise<KeygenResult> {
  const [path, ...rest] = args;
  if (path === undefined || path.startsWith("-") || rest.length > 0) {
    return { code: 2, text: "Usage: orrery keygen FILE" };
  }
  if (rotate !== undefined) {
    if (!isRotationStep(rotate)) {
      return { code: 2, text: "--rotate takes add, switch, finish or undo" };
    }
    try {
      return { code: 0, text: await rotateKey(path, rotate) };
    } catch (error) {
      return { code: 1, text: reasonOf(error) };
    }
  }
  const pair = await newKeyPair();
  try {
    await Deno.writeTextFile(path, keyFileText(pair), { createNew: true, mode: MODE });
  } catch (error) {
    const why = error instanceof Deno.errors.AlreadyExists
      ? "the file already exists, and keys are never overwritten; to change its key, use --rotate add"
      : error instanceof Error
      ? error.message
      : String(error);
    return { code: 1, text: `${path} was not written: ${why}` };
  }
  return {
    code: 0,
    text: `created ${path}: copy it to each node and set security.curve.secretKeyFile.\npublic ` +
      `key: ${pair.publicKey}`,
  };
}

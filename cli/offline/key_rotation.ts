/**
 * KeyRotation: `keygen FILE --rotate STEP`: the steps by which a running cluster gets a new key.
 *
 * Intuition: nodes connect if each has the key that the other listens with. So the nodes of one step connect to those
 * of the step before: old; old and next; new and previous; new. A step that is repeated changes nothing.
 * @module
 */
import {
  type KeyFile,
  keyFileText,
  keyPairOf,
  newKeyPair,
  parseKeyFile,
  readKeyFile,
} from "../../runtime/transport/zmq/key_file.ts";

/** Each returns the file after it, or why it can't be taken. */
const STEPS = {
  add: async (file) => {
    if (file.previous) return "its last change isn't finished: run --rotate finish first";
    return file.next ? file : { ...file, next: (await newKeyPair()).secretKey };
  },
  switch: (file) => {
    if (file.next) return { secret: file.next, previous: file.secret };
    return file.previous ? file : "it has no new key: run --rotate add first";
  },
  finish: (file) => {
    if (file.next) return "its new key isn't in use yet: run --rotate switch first";
    return file.previous ? { secret: file.secret } : file;
  },
  undo: ({ secret, next, previous }) => {
    if (previous) return { secret: previous, next: secret };
    return next ? { secret } : "it has only one key, so there is no step to take back";
  },
} satisfies Record<string, (file: KeyFile) => KeyFile | string | Promise<KeyFile | string>>;

export function isRotationStep(text: string): text is keyof typeof STEPS {
  return Object.hasOwn(STEPS, text);
}

/** Takes a step, and returns what to do next. Rejects with the reason why it can't. */
export async function rotateKey(path: string, step: keyof typeof STEPS): Promise<string> {
  const before = parseKeyFile(await readKeyFile(path), path);
  const isProgram = before.server && before.server !== (await keyPairOf(before.secret)).publicKey;
  const after: KeyFile | string = isProgram
    ? "its line `server` makes it a program's key: name the nodes' file"
    : await STEPS[step](before);
  if (typeof after === "string") throw new Error(`${path} was not changed, because ${after}`);
  const pair = await keyPairOf(after.secret);
  if (after !== before) await overwrite(path, keyFileText(pair, after));
  const [state, following] = after.next
    ? ["uses the old key, and accepts the new one", "switch"]
    : after.previous
    ? ["uses the new key, and still accepts the old one", "finish"]
    : ["has one key, and refuses all others"];
  return [
    `${path} ${after === before ? "is unchanged: it" : "now"} ${state}.`,
    "Copy it to all nodes, and restart them one at a time.",
    ...following
      ? [`Only after the last one, run: orrery keygen ${path} --rotate ${following}`]
      : [],
    `public key: ${pair.publicKey}`,
    ...after.next ? [`next public key: ${(await keyPairOf(after.next)).publicKey}`] : [],
  ].join("\n");
}

/** In place, which keeps owner, mode, links and mounts; and never empty, so that a full disk doesn't cost the key. */
async function overwrite(path: string, text: string): Promise<void> {
  const bytes = new TextEncoder().encode(text);
  using file = await Deno.open(path, { write: true });
  for (let at = 0; at < bytes.length;) at += await file.write(bytes.subarray(at));
  await file.truncate(bytes.length);
  await file.sync();
}

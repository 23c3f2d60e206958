/**
 * Install: installs the peers' packages from npm, once, into `data/bench-peers`.
 *
 * @module
 */
import { createRequire } from "node:module";

/** The peers' packages, pinned. */
export const PACKAGES = {
  "bullmq": "6.7.0",
  "ioredis": "6.0.0",
  "hono": "4.13.19",
  "bee-queue": "2.0.0",
  "bunqueue": "2.9.5",
  "bun": "1.5.0",
} as const;

/** Deno can't `require` later versions of this dependency of bee-queue. */
const OVERRIDES = { "get-intrinsic": "1.3.0" };
const FOLDER = "data/bench-peers";

/** The program that bunqueue needs. */
export const BUN = `${FOLDER}/node_modules/.bin/bun`;

/** An installed package. */
export function loadPeer(name: string): unknown {
  return createRequire(new URL(`../../${FOLDER}/package.json`, import.meta.url))(name);
}

/** Installs the pinned packages unless they are there; throws with npm's own message when it can't. */
export async function installPeers(): Promise<void> {
  const wanted = JSON.stringify({ private: true, dependencies: PACKAGES, overrides: OVERRIDES });
  if (await readText(`${FOLDER}/installed.json`) === wanted) return;
  await Deno.mkdir(FOLDER, { recursive: true });
  await Deno.writeTextFile(`${FOLDER}/package.json`, wanted);
  const { success, stderr } = await new Deno.Command("npm", {
    args: ["install", "--no-audit", "--no-fund", "--silent"],
    cwd: FOLDER,
    stdin: "null",
  }).output();
  if (!success) {
    throw new Error(`npm install of the peers failed: ${new TextDecoder().decode(stderr)}`);
  }
  await Deno.writeTextFile(`${FOLDER}/installed.json`, wanted);
}

async function readText(path: string): Promise<string | undefined> {
  try {
    return await Deno.readTextFile(path);
  } catch {
    return undefined;
  }
}

/**
 * Releases: the stores that are recorded of each release, and the handlers and configuration that go with them.
 * @module
 */
import { isOlder } from "../../runtime/version_order.ts";
import type { Release } from "../support/previous_release.ts";
import type { Receiver } from "../support/receiver.ts";
import { readRecording } from "../support/recordings.ts";
import { Workspace } from "../support/workspace.ts";
import { SINCE_0_1_5 } from "./since_0_1_5.ts";
import { SINCE_0_2 } from "./since_0_2.ts";
import { SINCE_0_3 } from "./since_0_3.ts";
import { SINCE_0_4 } from "./since_0_4.ts";
import { SINCE_0_5 } from "./since_0_5.ts";
import { SINCE_0_6 } from "./since_0_6.ts";
import { SINCE_0_7 } from "./since_0_7.ts";
import { SINCE_0_8 } from "./since_0_8.ts";
import { SINCE_0_9 } from "./since_0_9.ts";
import { SINCE_0_10 } from "./since_0_10.ts";
import type { StoreKind, Texts } from "./stores.ts";
import { type Addition, type Answers, configOf, type Message } from "./world.ts";

/** A store as text, and the API's answers of the program that wrote it. */
export interface StoredWorld {
  readonly texts: Texts;
  readonly answers: Answers;
  /** The messages to receivers, by their path. */
  readonly told: Readonly<Record<string, Message>>;
  /** An API key that is in the store; absent: there is none. */
  readonly key?: string;
}

/** The stores that a release can use. */
export function kindsOf(version: Release): StoreKind[] {
  return ["sqlite", "redis", ...isOlder(version, "0.3.0") ? [] : ["postgres", "mongodb"] as const];
}

/** What its stores have besides the data of `world.ts`, the oldest first. */
export function additionsOf(version: Release): Addition[] {
  return [
    SINCE_0_1_5,
    SINCE_0_2,
    SINCE_0_3,
    SINCE_0_4,
    SINCE_0_5,
    SINCE_0_6,
    SINCE_0_7,
    SINCE_0_8,
    SINCE_0_9,
    SINCE_0_10,
  ]
    .filter(({ since }) => !isOlder(version, since));
}

export function fileOf(version: Release, kind: StoreKind): URL {
  return new URL(`${version}/${kind}.json.gz`, import.meta.url);
}

/** What a release stored, and what its API answered. */
export async function worldOf(version: Release, kind: StoreKind): Promise<StoredWorld> {
  return await readRecording(fileOf(version, kind));
}

/** A workspace with the handlers and configuration of a release's stores, for this version or for that release. */
export async function workspaceFor(
  version: Release,
  { receiver, isRelease = false }: { readonly receiver: Receiver; readonly isRelease?: boolean },
): Promise<Workspace> {
  const additions = additionsOf(version);
  const workspace = await Workspace.create({
    handlers: ["flaky", "stepwise", "talkative"],
    config: Object.assign(
      {},
      configOf(receiver.url),
      ...additions.flatMap(({ config, releaseConfig }) => [config, isRelease && releaseConfig]),
    ),
  });
  for (const [name, text] of additions.flatMap(({ files }) => Object.entries(files))) {
    await Deno.writeTextFile(workspace.path(name), text, { mode: 0o600 });
  }
  return workspace;
}

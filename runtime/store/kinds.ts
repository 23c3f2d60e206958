/**
 * Kinds: the list of stores. Everything that depends on the kind of store asks here; `open_driver.ts` loads the driver.
 * @module
 */
import type { OptionalSetting, SettingProblem, StoreKind, StoreSettings } from "./kind.ts";
import { MONGODB } from "./mongodb/kind.ts";
import { POSTGRES } from "./postgres/kind.ts";
import { REDIS } from "./redis/kind.ts";
import { SQLITE } from "./sqlite/kind.ts";

/** The stores, in the order in which messages list them. */
export const STORE_KINDS = {
  sqlite: SQLITE,
  redis: REDIS,
  postgres: POSTGRES,
  mongodb: MONGODB,
} as const satisfies Record<string, StoreKind>;

/** The name of a store's folder. */
export type StoreName = keyof typeof STORE_KINDS;

const KINDS: readonly StoreKind[] = Object.values(STORE_KINDS);

/** Matches the URL of any store. */
export const STORE_URL: RegExp = new RegExp(KINDS.map(({ pattern }) => pattern.source).join("|"));

/** All forms of URLs, for messages. */
export const STORE_FORMS: string = oneOf(KINDS.flatMap(({ forms }) => forms));

/** The usual URL of each store that a cluster can use, for messages. */
export const SHARED_STORE_FORMS: string = oneOf(
  KINDS.filter(({ shared }) => shared).flatMap(({ forms }) => forms.slice(0, 1)),
);

/** Undefined if `url` belongs to no store. */
export function storeNameOf(url: string): StoreName | undefined {
  return (Object.keys(STORE_KINDS) as StoreName[]).find((name) =>
    STORE_KINDS[name].pattern.test(url)
  );
}

/** Undefined if `url` belongs to no store. */
export function storeKindOf(url: string): StoreKind | undefined {
  return KINDS.find(({ pattern }) => pattern.test(url));
}

/** How to back up each store that a cluster can use. */
export function sharedStoreBackupAdvice(): string {
  return KINDS.filter(({ shared }) => shared)
    .map(({ title, backupAdvice }) => `for ${title} use ${backupAdvice}`).join(", ");
}

/** The value of each optional setting that means "not set". */
const UNSET: { readonly [Name in OptionalSetting]: StoreSettings[Name] } = {
  tls: null,
  passwordFile: null,
  sentinelPasswordFile: null,
  durability: "auto",
  groups: 1,
  acceptDataLoss: false,
};

/** Settings that the store at `settings.url` would ignore, or that contradict the URL. */
export function* settingProblems(settings: StoreSettings): Generator<SettingProblem> {
  const kind = storeKindOf(settings.url);
  if (kind === undefined) return;
  for (const setting of Object.keys(UNSET) as OptionalSetting[]) {
    const isSet = (settings[setting] ?? UNSET[setting]) !== UNSET[setting];
    // A store that can't wait for replicas does what `local` says.
    if (setting === "durability" && settings.durability === "local") continue;
    if (!isSet || kind.settings.includes(setting)) continue;
    const titles = KINDS.filter((one) => one.settings.includes(setting)).map((one) => one.title);
    yield { setting, message: `needs ${oneOf(titles)} as the store` };
  }
  if (kind.shared && settings.passwordFile && /\/\/[^:@/]*:[^@/]+@/.test(settings.url)) {
    yield { setting: "passwordFile", message: "store.url has a password, too: remove one" };
  }
  yield* kind.settingProblems?.(settings) ?? [];
}

function oneOf(words: readonly string[]): string {
  return words.length < 2 ? words.join("") : `${words.slice(0, -1).join(", ")} or ${words.at(-1)}`;
}

/**
 * Store check: when a Redis is opened, checks that the server is suitable for jobs, and that the store in it was
 * created with this cluster's parameters.
 * @module
 */
import { Cluster, type Redis } from "../../../deps.ts";
import { Fault } from "../../../fault.ts";
import { SCRIPTS } from "../scripts.ts";
import type { RedisClient } from "./connection.ts";
import { faultOf } from "./faults.ts";

/** The oldest server with all that the scripts use (ZADD LT and GT). */
const VERSION_LEAST = [6, 2] as const;

/** The key of the store's parameters: in no group, because the groups' prefixes depend on them. */
const PARAMETERS_KEY = "{o0}birth";

/**
 * The version of the layout in Redis (lua/prelude.lua): grows by one with every change that older or newer scripts
 * would misread.
 */
const LAYOUT = 3;

/** The stored parameters; layout 1 didn't store its number. */
type StoredParameters = Readonly<Record<"layout" | "shards" | "groups", number>>;

/** Checks that the servers can run the store; rejects with a `Fault` that says what to do. */
export async function checkServers(redis: RedisClient): Promise<void> {
  for (const server of primariesOf(redis)) await checkServer(server);
  await checkScripts(redis);
}

/** Rejects if the user may not run the store's scripts, or the server can't. */
export async function checkScripts(redis: RedisClient): Promise<void> {
  if (await redis.eval(SCRIPTS.probe, 1, "{o0}") === 1) return;
  throw refusal(
    "this server's Lua packs values differently from Redis, and would damage jobs: use Redis or Valkey",
  );
}

/** Checks that the store is this cluster's, or creates it; true when this call created it. */
export async function checkParameters(
  redis: RedisClient,
  numbers: { readonly shards: number; readonly groups: number },
): Promise<boolean> {
  const parameters = { layout: LAYOUT, ...numbers };
  // Read first: a server whose memory is full refuses even to set an existing key.
  const there = await redis.get(PARAMETERS_KEY);
  const born = there === null &&
    await redis.set(PARAMETERS_KEY, parametersText(parameters), "NX") !== null;
  compareParameters(there ?? await redis.get(PARAMETERS_KEY) ?? "", parameters);
  return born;
}

/** Tells whether there is a store, without creating one; rejects with a `Fault` if it is not this cluster's. */
export async function hasStore(
  redis: RedisClient,
  numbers: { readonly shards: number; readonly groups: number },
): Promise<boolean> {
  const there = await redis.get(PARAMETERS_KEY);
  if (there !== null) compareParameters(there, { layout: LAYOUT, ...numbers });
  return there !== null;
}

/** The servers that take writes. */
export function primariesOf(redis: RedisClient): Redis[] {
  return redis instanceof Cluster ? redis.nodes("master") : [redis];
}

/** Rejects with a `Fault` if the server is unfit for jobs. */
export async function checkServer(redis: Redis): Promise<void> {
  await checkDatabase(redis);
  const server = await redis.info("server");
  const version = /redis_version:(\d+)\.(\d+)/.exec(server);
  const [major, minor] = [Number(version?.[1]), Number(version?.[2])];
  if (major < VERSION_LEAST[0] || (major === VERSION_LEAST[0] && minor < VERSION_LEAST[1])) {
    throw refusal(
      `Redis ${major}.${minor} is too old: ${VERSION_LEAST.join(".")} or later is needed`,
    );
  }
  if (/role:slave/.test(await redis.info("replication"))) {
    throw new Fault("store.open", "read-only", {
      message:
        "READONLY: this Redis is a replica; use the address of its primary, or of its Sentinels",
    });
  }
}

/** When the server refuses the address's database, the client goes on in database 0, which may be another cluster's. */
async function checkDatabase(redis: Redis): Promise<void> {
  const { db } = redis.options;
  if (!db) return;
  try {
    await redis.select(db);
  } catch (error) {
    const fault = faultOf("store.open", error, { writes: false });
    if (fault.retryable) throw fault;
    throw refusal(
      `this server has no database ${db} (${
        (error as Error).message
      }): to use database 0, remove /${db} from store.url`,
    );
  }
}

/** `layout=2,shards=256,groups=1`. */
function parametersText(parameters: StoredParameters): string {
  return Object.entries(parameters).map(([name, value]) => `${name}=${value}`).join(",");
}

/** Compares the stored parameters with the wanted ones; throws a `mismatch` Fault. */
function compareParameters(text: string, wanted: StoredParameters): void {
  const born = (name: keyof StoredParameters) => new RegExp(`\\b${name}=(\\d+)`).exec(text)?.[1];
  const layout = Number(born("layout") ?? 1);
  if (layout !== wanted.layout) {
    throw refusal(
      `the store was created by another version of Orrery: its layout is ${layout}, not ` +
        `${wanted.layout}; use that version, or an empty database`,
    );
  }
  for (const name of ["shards", "groups"] as const) {
    const there = Number(born(name));
    if (there === wanted[name]) continue;
    const setting = name === "groups" ? "store.groups" : name;
    throw refusal(
      `the store was created with ${there} ${name}, but is being opened with ` +
        `${wanted[name]}: set ${setting} to ${there}`,
    );
  }
}

function refusal(message: string): Fault {
  return new Fault("store.open", "mismatch", { message });
}

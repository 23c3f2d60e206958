/**
 * Opening and checking a store by its URL. A driver, and the packages that it needs, are loaded only when it is used.
 *
 * `kinds.ts` lists the URLs. Besides them, `memory:` is a store of plain data structures, for tests.
 * @module
 */
import { Fault } from "../fault.ts";
import type { Findings } from "../finding.ts";
import { redactText } from "../telemetry/redact.ts";
import { settingProblems, STORE_FORMS, type StoreName, storeNameOf } from "./kinds.ts";
import { MemoryStore } from "./memory.ts";
import type { ExamineRequest, OpenRequest, OpenStoreOptions } from "./open_request.ts";
import type { Store, StoreParameters } from "./port.ts";

/** The two modules through which a driver is reached. */
interface Driver {
  open(): Promise<{ open(request: OpenRequest): Promise<Store> }>;
  doctor(): Promise<{ examine(request: ExamineRequest): Findings }>;
}

const DRIVERS: Readonly<Record<StoreName, Driver>> = {
  sqlite: { open: () => import("./sqlite/open.ts"), doctor: () => import("./sqlite/doctor.ts") },
  redis: { open: () => import("./redis/open.ts"), doctor: () => import("./redis/doctor.ts") },
  postgres: {
    open: () => import("./postgres/open.ts"),
    doctor: () => import("./postgres/doctor.ts"),
  },
  mongodb: { open: () => import("./mongodb/open.ts"), doctor: () => import("./mongodb/doctor.ts") },
};

/** Opens or creates the store at `url`; rejects with a `Fault` (`store.open`). */
export async function openStore(
  url: string,
  parameters: StoreParameters,
  options: OpenStoreOptions,
): Promise<Store> {
  if (url === "memory:") return new MemoryStore(options.clock, parameters);
  const { durability = "auto", groups = 1, credentials = {}, warn = () => {} } = options;
  const driver = driverOf(url);
  const [problem] = settingProblems({ ...options, url, durability, groups });
  if (problem !== undefined) {
    const message = `store.${problem.setting} ${problem.message}`;
    throw new Fault("store.open", "mismatch", { message });
  }
  const { open } = await driver.open();
  return await open({ ...options, ...parameters, url, durability, groups, credentials, warn });
}

/**
 * The checks of `orrery doctor` for a store. They write nothing, and yield `NO_STORE` if there is none yet, or an `ok`
 * about "store" if it can be opened. Throws what keeps them from connecting.
 */
export async function* examineStore(request: ExamineRequest): Findings {
  yield* (await driverOf(request.store.url).doctor()).examine(request);
}

function driverOf(url: string): Driver {
  const name = storeNameOf(url);
  if (name !== undefined) return DRIVERS[name];
  const message = `no store at ${JSON.stringify(redactText(url))}: use ${STORE_FORMS}`;
  throw new Fault("store.open", "mismatch", { message });
}

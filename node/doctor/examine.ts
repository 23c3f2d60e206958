/**
 * Examine: all checks of `orrery doctor`, for one configuration.
 * @module
 */
import { compatRefusal } from "../../runtime/environment_driver.ts";
import { type ConfigSources, loadConfig } from "../../config/load.ts";
import { isShared } from "../../config/peer.ts";
import { platformProblem } from "../platform.ts";
import type { Config } from "../../config/schema.ts";
import { examineStore } from "../../runtime/store/open_driver.ts";
import { openConfiguredStore } from "../store_retry.ts";
import { about } from "./about.ts";
import { checkName } from "./cluster_name.ts";
import { checkConnections } from "./connections.ts";
import { checkCredentials } from "./credentials.ts";
import { checkEgress } from "./egress.ts";
import { askForStoredSecrets, checkEncryptionKeys, checkStoredSecrets } from "./encryption.ts";
import {
  error,
  type Finding,
  type Findings,
  NO_STORE,
  note,
  ok,
  OLD_SCHEMA,
  warning,
} from "../../runtime/finding.ts";
import { checkKeys } from "./keys.ts";
import { checkEnvironment, checkLimits, type MachineLimits, machineLimits } from "./machine.ts";
import { checkMail, checkStoredMail } from "./mail.ts";
import { checkApi, checkPeer, checkProxy } from "./network.ts";
import { checkNodes } from "./nodes.ts";
import { findOwnNode } from "./own_node.ts";
import { askForQueueOverrides, checkQueueOverrides } from "./queues.ts";
import { checkReceipts } from "./receipts.ts";
import { checkRecords } from "./records.ts";
import { checkRollback } from "./rollback.ts";

/** What to check besides, and the machine; absent: this one. */
export interface ExamineOptions {
  /** Also finds the records that the previous release can't handle. */
  readonly rollback?: boolean;
  readonly limits?: () => Promise<MachineLimits>;
  readonly wallMs?: () => number;
}

/** Everything about the node that `sources` would start. Never throws. */
export async function* examine(
  sources: ConfigSources,
  { rollback = false, limits = machineLimits, wallMs = Date.now }: ExamineOptions = {},
): AsyncGenerator<Finding> {
  const unsupported = platformProblem(Deno.build.os);
  if (unsupported !== null) return yield error("machine", unsupported);
  const compat = compatRefusal((name) => sources.env[name]);
  if (compat !== undefined) return yield error("configuration", compat);
  const loaded = loadConfig(sources);
  if (loaded.kind === "problems") yield* loaded.problems.map((one) => error(one.path, one.message));
  if (loaded.kind !== "config") return;
  const [{ config, isNamed, warnings, notes }, { env }] = [loaded, sources];
  yield ok("configuration", "valid");
  yield* warnings.map((message) => warning("configuration", message));
  yield* notes.map((message) => note("configuration", message));
  // A shared store tells whose node runs, but must be examined before it is opened.
  const holder = isShared(config.store) ? undefined : await findOwnNode(config, isNamed);
  const isNodeRunning = holder !== undefined;
  const store = await Array.fromAsync(
    about(
      "store",
      examineStore({ store: config.store, shards: config.shards, wallMs, isNodeRunning }),
    ),
  );
  yield* store;
  yield* about("security", checkCredentials(config, env));
  yield* about("alerts", checkMail(config.alerts.channels, env));
  const content = store.includes(NO_STORE) ? "absent" : canOpen(store) ? "read" : "unread";
  const own = isShared(config.store) && content === "read"
    ? await findOwnNode(config, isNamed)
    : holder;
  const key = env["ORRERY_KEY"]?.trim();
  yield* about("security.encryption", checkEncryptionKeys(config, env, holder ? "held" : content));
  if (holder) yield* about("security.encryption", askForStoredSecrets(config, key));
  yield* about("node.http", checkApi(config, own));
  yield* about("security.curve", checkPeer(config, own));
  const { publicUrl } = config.node.hosts;
  if (publicUrl !== null) yield* about("proxy", checkProxy(publicUrl, key));
  if (content === "unread") yield* about("queues", askForQueueOverrides(config, key));
  yield* about("machine", checkLimits(config, limits));
  yield* about("machine", checkEnvironment(config, env, own !== undefined));
  yield* about("egress", checkEgress(config, env));
  yield* about("connections", checkConnections(config));
  const listsNodes = isShared(config.store) && !store.includes(OLD_SCHEMA);
  const records = checkContent(config, env, { listsNodes, rollback });
  // Opening a store that doesn't exist would create it.
  if (content === "absent") {
    yield* checkKeys(undefined, config);
    if (rollback) yield error("rollback", "there is no store: is store.url right?");
  } else if (rollback) yield* about("rollback", records);
  else if (content === "read") yield* about("records", records);
}

/** By the findings about a store: it is intact, fits the configuration, and no node holds its file. */
function canOpen(findings: readonly Finding[]): boolean {
  return findings.some(({ level, subject }) => level === "ok" && subject === "store") &&
    findings.every(({ level }) => level !== "error");
}

/** Reads the store's records; with a `version`, also for what stands in the way back to it. */
async function* checkContent(
  config: Config,
  env: ConfigSources["env"],
  { listsNodes, rollback }: { readonly listsNodes: boolean; readonly rollback: boolean },
): Findings {
  const store = await openConfiguredStore({ config, log: () => {}, onlyReads: true }, undefined);
  try {
    if (listsNodes) yield* about("nodes", checkNodes(store, Deno.hostname()));
    yield* about("cluster.name", checkName(store, config));
    yield* checkKeys(store, config);
    yield* checkReceipts(store);
    yield* checkRecords(store);
    yield* checkQueueOverrides(store, config);
    yield* checkStoredSecrets(store, config, env);
    yield* checkStoredMail(store, config, env);
    if (rollback) yield* checkRollback(store);
  } finally {
    await store.close();
  }
}

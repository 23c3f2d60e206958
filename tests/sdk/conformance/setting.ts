/**
 * Setting: the cluster on which the conformance cases run, and how their results are shown.
 * @module
 */
import { hashOfKey } from "../../../services/keys/key_ring.ts";
import { ClusterRig } from "../../support/cluster_rig.ts";
import { commandOf, type Language } from "./languages.ts";
import { KEYS, type Stage } from "./scene.ts";

/** Only the cases whose title has this text run. */
export const WANTED = Deno.env.get("ORRERY_CASES") ?? "";

const keys = [
  { name: "user", sha256: hashOfKey(KEYS.user), scopes: ["read", "write"] },
  { name: "worker", sha256: hashOfKey(KEYS.worker), scopes: ["work"] },
];
const observer = { name: "observer", sha256: hashOfKey(KEYS.observer), scopes: ["observe"] };
const admin = { name: "admin", sha256: hashOfKey(KEYS.admin), scopes: ["read", "admin"] };

/** The options of a cluster that accepts the keys of the scenes. */
export const WITH_KEYS = { key: KEYS.user, config: { security: { keys } } };

/** Starts two nodes, and waits until they have shared the shards. */
export async function startCluster(): Promise<ClusterRig> {
  await using owned = new AsyncDisposableStack();
  const config = { security: { keys: [...keys, observer, admin] } };
  const rig = owned.use(await ClusterRig.start(["a", "b"], { ...WITH_KEYS, config }));
  await rig.untilBalanced();
  owned.move();
  return rig;
}

/** Builds the language's program, unless another test of this run has done so. */
export async function buildStage(language: Language, rig: ClusterRig): Promise<Stage> {
  return {
    nodes: rig.nodes.map(({ process }) => process.url),
    command: await commandOf(language),
    settings: language.settings,
  };
}

/** The cases run side by side, but Deno's steps can't. So each step shows a case that has ended. */
export class EndedCases {
  #shown: Promise<unknown> = Promise.resolve();

  constructor(private readonly test: Deno.TestContext) {}

  /** Waits for the end of a case, and shows it as a step. Never rejects. */
  async show(title: string, ended: Promise<void>): Promise<void> {
    await ended.catch(() => {});
    await (this.#shown = this.#shown.then(() => this.test.step(title, () => ended)));
  }
}

import { hashOfKey } from "../../services/keys/key_ring.ts";
import { hasRedis } from "../../tools/redis.ts";
import { ClusterRig } from "../support/cluster_rig.ts";
import { CLIENT_CASES } from "./client_cases.ts";
import { FAULT_CASES } from "./fault_cases.ts";
import { HANDLER_CASES } from "./handler_cases.ts";
import { type Language, LANGUAGES } from "./languages.ts";
import { KEYS, Scene } from "./scene.ts";

/** How many cases with workers of their own run at once for each language. They mostly wait. */
const FAULT_LANES = 2;

const keys = [
  { name: "user", sha256: hashOfKey(KEYS.user), scopes: ["read", "write"] },
  { name: "worker", sha256: hashOfKey(KEYS.worker), scopes: ["work"] },
];

/** Runs a case and records how it ended. Never rejects. */
type Check = (title: string, run: () => Promise<void>) => Promise<void>;

async function checkLanguage(language: Language, rig: ClusterRig, check: Check): Promise<void> {
  const folder = rig.workspace.path(language.name);
  await Deno.mkdir(folder);
  const stage = {
    nodes: rig.nodes.map(({ process }) => process.url),
    command: await language.build(folder),
    settings: language.settings,
  };
  let scenes = 0;
  const newScene = () => new Scene(stage, `${language.name}-${++scenes}`);
  {
    await using scene = newScene();
    const worker = await scene.worker({ url: (await scene.balancer()).url });
    await Promise.all(
      Object.entries(HANDLER_CASES).map(([title, run]) => check(title, () => run(scene, worker))),
    );
    const balancer = await scene.balancer();
    const client = scene.client({ url: balancer.url });
    for (const [title, run] of Object.entries(CLIENT_CASES)) {
      await check(title, () => run({ scene, client, balancer }));
    }
  }
  const faults = Object.entries(FAULT_CASES).values();
  await Promise.all(Array.from({ length: FAULT_LANES }, async () => {
    for (const [title, run] of faults) {
      await check(title, async () => {
        await using scene = newScene();
        await run(scene);
      });
    }
  }));
}

Deno.test("clients and workers of all languages", { ignore: !await hasRedis() }, async (test) => {
  await using rig = await ClusterRig.start(["a", "b"], {
    key: KEYS.user,
    config: { security: { keys } },
  });
  await rig.untilBalanced();
  // The cases run side by side, but Deno's steps can't: each step shows a case that has ended.
  let shown: Promise<unknown> = Promise.resolve();
  await Promise.all(LANGUAGES.map((language) => {
    const check: Check = async (title, run) => {
      const ended = run();
      await ended.catch(() => {});
      shown = shown.then(() => test.step(`${language.name}: ${title}`, () => ended));
    };
    return check("its program builds and starts", () => checkLanguage(language, rig, check));
  }));
  await shown;
});

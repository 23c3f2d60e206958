/**
 * The conformance cases whose leases or timeouts last only a few seconds. A worker that waits for the processor would
 * miss them. So no other file runs beside this one (`tools/test_weight.ts`), and the languages take turns.
 */
import { hasRedis } from "../../../tools/redis.ts";
import { workerWithTwoAddresses } from "./exchange_cases.ts";
import { LEASE_CASES } from "./fault_cases.ts";
import { HANDLER_TIMEOUT_CASES } from "./handler_cases.ts";
import { LANGUAGES } from "./languages.ts";
import { OPTION_LEASE_CASES } from "./option_cases.ts";
import { REPLAY_TIMEOUT_CASES } from "./replay_cases.ts";
import { Scene } from "./scene.ts";
import { buildStage, EndedCases, startCluster, WANTED } from "./setting.ts";
import { UNDO_LEASE_CASES } from "./undo_cases.ts";
import { WAIT_LEASE_CASES } from "./wait_cases.ts";

/** They mostly wait for their leases and timeouts. */
const CASES_AT_ONCE = 3;

const CASES: Record<string, (scene: Scene) => Promise<void>> = {
  ...LEASE_CASES,
  ...WAIT_LEASE_CASES,
  ...UNDO_LEASE_CASES,
  ...OPTION_LEASE_CASES,
};
for (const [title, run] of Object.entries({ ...HANDLER_TIMEOUT_CASES, ...REPLAY_TIMEOUT_CASES })) {
  CASES[title] = async (scene) => run(scene, await scene.worker());
}

Deno.test("short leases and timeouts", { ignore: !await hasRedis() }, async (test) => {
  await using rig = await startCluster();
  const ended = new EndedCases(test);
  const stages = await Promise.all(LANGUAGES.map((language) => buildStage(language, rig)));
  let count = 0;
  for (const [at, { name }] of LANGUAGES.entries()) {
    const cases = Object.entries(CASES).filter(([title]) => title.includes(WANTED)).values();
    await Promise.all(Array.from({ length: CASES_AT_ONCE }, async () => {
      for (const [title, run] of cases) {
        await using scene = new Scene(stages[at]!, `${name}-${++count}`);
        await ended.show(`${name}: ${title}`, run(scene));
      }
    }));
  }

  const title = "idle and busy workers leave a frozen node with all their requests";
  if (!title.includes(WANTED)) return;
  await test.step(title, async () => {
    await using scenes = new AsyncDisposableStack();
    const moves = await Promise.all(
      LANGUAGES.flatMap(({ name }, at) =>
        (["idle", "busy"] as const).map((state) =>
          workerWithTwoAddresses(
            scenes.use(new Scene(stages[at]!, `${name}-${state}`)),
            state,
          )
        )
      ),
    );
    rig.nodes.at(-1)!.process.signal("SIGSTOP");
    const takenOver = rig.untilAgreed(rig.nodes.slice(0, 1));
    await Promise.all(moves.map((move) => move(takenOver)));
  });
});

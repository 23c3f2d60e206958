/**
 * ClockCases: a client whose clock is wrong, or is set while it runs.
 * @module
 */
import assert from "node:assert/strict";
import { pause } from "../../support/eventually.ts";
import type { Balancer, Seen } from "./balancer.ts";
import { callsAt, ok, payloads, submission } from "./failover_cases.ts";
import type { Scene } from "./scene.ts";

const HOUR_MS = 3_600_000;
/** The longest time that a client allows a write, with one address and with several. */
const ALLOWED_MS_MAX = [120_000, 30_000];

const deadlineOf = ({ headers }: Seen) => Number(headers["arrive-by"]);

/** A proxy that adds an hour to the clients' times, and takes it off the node's. */
async function anHourAhead(scene: Scene): Promise<Balancer> {
  return Object.assign(await scene.balancer(), { clientAheadMs: HOUR_MS });
}

export const CLOCK_CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "clock: a client that is far ahead learns the node's time, and can then repeat": async (
    scene,
  ) => {
    const proxy = await anHourAhead(scene);
    const client = scene.client({ url: proxy.url });
    await ok(client, submission(scene, "first"));
    // Ages are whole seconds, so a try within the next one may count as made by the wrong clock.
    await pause(1_100);
    const statuses = [502];
    proxy.refuses = () => statuses.shift();
    await ok(client, submission(scene, "repeated"));
    assert.deepEqual(await payloads(scene), ["first", "repeated"]);
  },

  "clock: a repetition has no earlier deadline than its first try, whatever was learnt since":
    async (scene) => {
      const proxy = await anHourAhead(scene);
      // The node's refusal of the second try tells its time, and is then made out to be passing.
      proxy.refuses = () => proxy.seen.length === 1 ? 502 : undefined;
      proxy.replacesStatus = () => proxy.seen.length === 2 ? 503 : undefined;
      const answer = await scene.client({ url: proxy.url }).call(submission(scene, "in doubt"));
      assert.ok("error" in answer);
      const [first, , third] = proxy.seen.map(deadlineOf);
      assert.ok(third! >= first!, `${first} ${third}`);
      assert.deepEqual(await payloads(scene), []);
    },
};

/** A client whose clock `set` moves by so many hours from the right time. */
async function withClock(scene: Scene, proxies: readonly Balancer[]) {
  const file = await Deno.makeTempFile();
  scene.own({ [Symbol.asyncDispose]: () => Deno.remove(file) });
  const set = async (hours: number) => {
    await Deno.writeTextFile(`${file}.new`, String(hours * HOUR_MS));
    await Deno.rename(`${file}.new`, file);
  };
  await set(0);
  return { set, client: scene.client({ urls: proxies.map(({ url }) => url), clockFile: file }) };
}

/** Not for Go, in which a program can't replace its clock. */
export const CLOCK_STEP_CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "clock: a step forwards or backwards moves no deadline": async (scene) => {
    for (const [more, allowedMs] of ALLOWED_MS_MAX.entries()) {
      const proxy = await scene.balancer();
      const { set, client } = await withClock(
        scene,
        more ? [proxy, await scene.balancer()] : [proxy],
      );
      for (const hours of [0, 1, -1]) {
        await set(hours);
        const [from, beforeMs] = [callsAt(proxy).length, Date.now()];
        await ok(client, submission(scene, hours));
        const deadline = deadlineOf(callsAt(proxy)[from]!);
        const isRight = deadline > beforeMs - HOUR_MS / 2 && deadline <= Date.now() + allowedMs;
        assert.ok(isRight, `${deadline - beforeMs} ms after a step to ${hours} h`);
      }
    }
  },

  "clock: a step backwards during a try doesn't make its repetition younger": async (scene) => {
    const proxy = await scene.balancer();
    const { set, client } = await withClock(scene, [proxy]);
    proxy.holds = async () => {
      if (proxy.seen.length > 1) return;
      await set(-1);
      await pause(2_000);
    };
    proxy.refuses = () => proxy.seen.length === 1 ? 502 : undefined;
    await ok(client, submission(scene, "once"));
    const ageS = Number(proxy.seen[1]!.headers["retry-age"]);
    assert.ok(ageS >= 2 && ageS < 570, `${ageS} s`);
  },
};

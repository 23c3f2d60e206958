/**
 * RefusalCases: the settings and nodes that a library refuses, and the one value of `defaults` that it takes.
 * @module
 */
import assert from "node:assert/strict";
import { type Program, until } from "./program.ts";
import { outcomes, say, type Scene } from "./scene.ts";

async function assertRefused(program: Program, reason: RegExp): Promise<void> {
  assert.notEqual(await program.exit(), 0);
  assert.match(program.errors, reason);
  assert.match(program.errors, /docs\/upgrades\.md/);
}

export const REFUSAL_CASES: Record<string, (scene: Scene) => Promise<void>> = {
  async "refusal: no worker or client starts with ORRERY_COMPAT"(scene) {
    const env = { ORRERY_COMPAT: "0.10" };
    for (const program of [scene.launch({ env }), scene.client({ env })]) {
      await assertRefused(program, /ORRERY_COMPAT is set/);
    }
  },

  async "refusal: no worker starts with a handler that declines to be strict"(scene) {
    await assertRefused(scene.launch({ notStrict: true }), /every handler is strict/i);
  },

  async "refusal: a worker takes the defaults 0.10, for their timeout, and no others"(scene) {
    await assertRefused(scene.launch({ defaults: "0.9" }), /defaults.*0\.10/i);
    const words = [];
    for (const defaults of ["0.10", undefined]) {
      const balancer = await scene.balancer();
      await scene.worker({ url: balancer.url, defaults });
      const { body } = balancer.seen.find(({ path }) => path === "/work")!;
      const { sdk, handlers } = JSON.parse(body).worker;
      // Nodes of the previous release refuse that field.
      assert.ok(handlers.every((one: object) => !("idleTimeout" in one)));
      words.push(/ idle(?:-partly)?\/(\d+)/.exec(sdk)?.[1]);
    }
    assert.deepEqual(words, ["600000", undefined]);
  },

  async "refusal: a worker runs no attempt of a node with a lower revision, or none"(scene) {
    for (const revision of [6, undefined]) {
      const balancer = await scene.balancer();
      const answer = (text: string) => {
        const given = JSON.parse(text);
        const attempts = given.attempts?.map((one: object) => ({ ...one, revision }));
        return JSON.stringify({ ...given, attempts });
      };
      balancer.edits = (body) => ({ body, answer });
      const refusing = await scene.worker({ url: balancer.url });
      const id = await scene.script([say("run")], { retry: { attempts: 1 } });
      await until(
        () => /is older than .*docs\/upgrades\.md/.test(refusing.errors),
        () => `the refusal in ${refusing.errors}`,
      );
      refusing.signal("SIGTERM");
      await refusing.exit();
      assert.deepEqual(refusing.allSaid(), []);

      const next = await scene.worker();
      assert.ok(!outcomes(await scene.ends(id)).includes("lost"));
      next.signal("SIGTERM");
      await next.exit();
    }
  },
};

/**
 * NoNodeCases: an address that answers, but at which there is no node. The command line has the first cases too.
 * @module
 */
import assert from "node:assert/strict";
import { runCli } from "../../support/cli.ts";
import type { Balancer } from "./balancer.ts";
import { callsAt, isCheck, ok, payloads, submission } from "./failover_cases.ts";
import type { Caller } from "./program.ts";
import { KEYS, type Scene } from "./scene.ts";

interface Answer {
  readonly status: number;
  readonly body: string;
  readonly headers?: Record<string, string>;
}

const GONE: Answer = { status: 404, body: "404 page not found" };
const PAGE: Answer = {
  status: 200,
  body: "<h1>Back soon</h1>",
  headers: { "content-type": "text/html" },
};
const EMPTY: Answer = { status: 200, body: "" };
const JSON_PAGE: Answer = { status: 200, body: '{"maintenance":true}' };
const DENIED: Answer = { status: 403, body: '{"message":"Forbidden"}' };

/** Makes the address give that answer to the requests that `applies` to. */
function answerWith(
  balancer: Balancer,
  { status, body, headers = {} }: Answer,
  applies: (request: Balancer["seen"][number]) => boolean = () => true,
): Balancer {
  balancer.refuses = (request) => applies(request) ? status : undefined;
  return Object.assign(balancer, { refusalBody: body, refusalHeaders: headers });
}

/** An address that is a node until its first call, and a node. */
async function turning(scene: Scene, answer: Answer) {
  const [first, second] = [await scene.balancer(), await scene.balancer()];
  answerWith(first, answer, () => callsAt(first).length > 0);
  return { first, second, urls: [first.url, second.url] };
}

const delayedJob = (scene: Scene) => scene.submit("echo", "delayed", { delay: "1h" });

/** The command line, for the calls `get` and `cancel`. */
export function commandLine(urls: readonly string[]): Caller {
  return {
    errors: "",
    async call(call) {
      const { call: name, id } = call as { call: string; id: string };
      const settings = ["--json", "--url", urls.join(), "--key", KEYS.user];
      const { code, out, err } = await runCli(name, id, ...settings);
      if (code === 0) return { ok: JSON.parse(out) };
      if (err.includes("cannot reach")) return { error: "unreachable" };
      return { error: "refused", status: Number(/\d{3}/.exec(out + err)?.[0] ?? err) };
    },
  };
}

type SharedCase = (scene: Scene, start?: (urls: readonly string[]) => Caller) => Promise<void>;

function shared(run: (scene: Scene, start: (urls: string[]) => Caller) => Promise<void>) {
  return ((scene, start = (urls) => scene.client({ urls })) => run(scene, start)) as SharedCase;
}

/** For the libraries and the command line. */
export const NO_NODE_CASES: Readonly<Record<string, SharedCase>> = {
  "no node: a new client sends no call there": shared(async (scene, start) => {
    const others = await Promise.all(
      [GONE, PAGE, EMPTY, JSON_PAGE, DENIED].map(async (one) =>
        answerWith(await scene.balancer(), one)
      ),
    );
    const down = answerWith(await scene.balancer(), { status: 502, body: "" });
    const node = await scene.balancer();
    // Every other answer is there before the node's.
    node.holds = async () => void await scene.api("GET", "/readyz");
    for (const before of [others, [down, ...others]]) {
      const id = await delayedJob(scene);
      await ok(start([...before, node].map(({ url }) => url)), { call: "cancel", id });
    }
    assert.deepEqual(others.flatMap(callsAt), []);
  }),

  "no node: a read goes on at another address when its own turns so": shared(
    async (scene, start) => {
      const id = await delayedJob(scene);
      for (const answer of [GONE, PAGE, EMPTY, JSON_PAGE]) {
        const { urls } = await turning(scene, answer);
        assert.equal((await ok<{ id: string }>(start(urls), { call: "get", id })).id, id);
      }
    },
  ),

  "no node: a write that it has answered may have taken effect, and isn't repeated": shared(
    async (scene, start) => {
      const id = await delayedJob(scene);
      for (const answer of [GONE, PAGE, JSON_PAGE]) {
        const { second, urls } = await turning(scene, answer);
        const client = start(urls);
        assert.deepEqual(await client.call({ call: "cancel", id }), { error: "unreachable" });
        assert.deepEqual(callsAt(second), []);
        await ok(client, { call: "get", id });
      }
    },
  ),

  "no node: a proxy may answer checks itself, and refuse a call in its own words": shared(
    async (scene, start) => {
      const id = await delayedJob(scene);
      for (const passesChecks of [true, false]) {
        const proxies = [await scene.balancer(), await scene.balancer()];
        for (const proxy of proxies) {
          answerWith(proxy, GONE, (one) => isCheck(one) ? !passesChecks : /none/.test(one.path));
        }
        const client = start(proxies.map(({ url }) => url));
        const refusal = await client.call({ call: "cancel", id: "none" });
        assert.deepEqual(refusal, { error: "refused", status: 404 });
        await ok(client, { call: "get", id });
        assert.deepEqual(callsAt(proxies[1]!), []);
      }
    },
  ),
};

/** Only for the libraries. */
export const NO_NODE_LIBRARY_CASES: Readonly<Record<string, (scene: Scene) => Promise<void>>> = {
  "no node: a submission whose answer a proxy has replaced exists once": async (scene) => {
    for (const [at, answer] of [GONE, PAGE, JSON_PAGE].entries()) {
      const { first, urls } = await turning(scene, answer);
      first.holds = async (request) => {
        if (request.path === "/job") await scene.api("POST", "/job", JSON.parse(request.body));
      };
      await ok(scene.client({ urls }), submission(scene, at));
    }
    assert.deepEqual(await payloads(scene), [0, 1, 2]);
  },

  "no node: a page is no answer to a signal or a submission, also with one address": async (
    scene,
  ) => {
    const signal = { call: "signal", id: "any", name: "go", payload: 1 };
    const others = ["null", "[]", '"id"', '{"status":"ok","data":{"id":"7"}}'];
    await Promise.all(
      [
        PAGE,
        EMPTY,
        JSON_PAGE,
        { status: 204, body: "" },
        ...others.map((body) => ({ status: 200, body })),
      ].map(
        async (answer) => {
          const client = scene.client({ url: answerWith(await scene.balancer(), answer).url });
          for (const call of answer === JSON_PAGE ? [signal, submission(scene, 1)] : [signal]) {
            assert.partialDeepStrictEqual(await client.call(call), { error: "unreachable" });
          }
        },
      ),
    );
  },

  "no node: streams and waits go on at another address, also if checks still pass a page": async (
    scene,
  ) => {
    await scene.worker();
    const id = await scene.submit("echo", "done");
    await scene.ends(id);
    for (const call of ["stream", "result"]) {
      const [page, node] = [await scene.balancer(), await scene.balancer()];
      answerWith(page, PAGE, (request) => !isCheck(request));
      for (const urls of [(await turning(scene, GONE)).urls, [page.url, node.url]]) {
        await ok(scene.client({ urls }), { call, id });
      }
    }
  },

  "no node: a worker starts past it, but not if it has no other address": async (scene) => {
    const node = await scene.balancer();
    const [gone, page] = [await scene.balancer(), await scene.balancer()];
    const urls = [answerWith(gone, GONE).url, answerWith(page, PAGE).url];
    // A worker begins at any of its addresses, so the node too has no route at first.
    answerWith(node, GONE, () => gone.seen.length === 0);
    await scene.worker({ urls: [...urls, node.url] });
    await scene.ends(await scene.submit("echo", 1));
    const lost = scene.launch({ urls: [gone.url, `${gone.url}/other`] });
    assert.equal(await lost.exit(), 1);
    assert.match(lost.errors, /404/);
  },
};

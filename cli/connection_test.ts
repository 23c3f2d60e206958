import assert from "node:assert/strict";
import { nodeUrls } from "./connection.ts";
import { execute } from "./execute.ts";
import { fakeWorld } from "./testing/fake_world.ts";

/** Runs a command for the nodes a and b. `atA` answers for a; b is healthy. */
async function run(args: string[], atA: (path: string) => Response) {
  const asked: string[] = [];
  const answer: typeof fetch = async (input, init) => {
    const { hostname, pathname } = new URL(new Request(input, init).url);
    if (pathname !== "/readyz") asked.push(hostname);
    await undefined;
    return hostname === "a" ? atA(pathname) : Response.json({ id: "b" });
  };
  const { world, complaints } = fakeWorld({ fetch: answer });
  const code = await execute([...args, "--json", "--url", "a:1,b:2"], world, { version: "1" });
  return { code, asked, err: complaints.join("\n") };
}

function failing(message: string) {
  return (path: string) => {
    if (path === "/readyz") return Response.json({});
    throw new TypeError(message);
  };
}

Deno.test("nodeUrls() splits at commas, but not at those of a path or a password", () => {
  assert.deepEqual(nodeUrls("a:1, b:2"), ["http://a:1", "http://b:2"]);
  assert.deepEqual(nodeUrls("https://a/x,https://b/x/"), ["https://a/x", "https://b/x"]);
  assert.deepEqual(nodeUrls("http://a/x,y"), ["http://a/x,y"]);
  assert.deepEqual(nodeUrls("http://u:p,w@a"), ["http://u:p,w@a"]);
  assert.throws(() => nodeUrls("http://a, http://b/ ,"), /not a valid node URL/);
});

Deno.test("a command asks the first node that is ready", async () => {
  assert.deepEqual((await run(["drain", "n"], () => Response.json({}))).asked, ["a"]);
  const { code, asked } = await run(["drain", "n"], () => new Response("", { status: 503 }));
  assert.deepEqual({ code, asked }, { code: 0, asked: ["b"] });
});

Deno.test("a command goes on at the next node if it reads, or if nothing was sent", async () => {
  assert.deepEqual((await run(["nodes"], failing("reset"))).asked, ["a", "b"]);
  assert.deepEqual((await run(["drain", "n"], failing("tcp connect error"))).asked, ["a", "b"]);
});

Deno.test("a command that may have been applied isn't repeated, and names its node", async () => {
  const { asked, err } = await run(["drain", "n"], failing("reset"));
  assert.deepEqual(asked, ["a"]);
  assert.match(err, /^cannot reach http:\/\/a:1: reset/);
});

Deno.test("a key goes to another machine in plain text only with http://", async () => {
  const sent = async (...args: string[]) => {
    let requests = 0;
    const answer = () => Promise.resolve(Response.json({ requests: ++requests }));
    const { world, complaints } = fakeWorld({ fetch: answer });
    await execute(["whoami", "--json", ...args], world, { version: "1" });
    return requests > 0 || complaints.join();
  };
  const key = ["--key", "secret"];
  assert.match(
    `${await sent("--url", "localhost:1,jobs", ...key)}`,
    /key would go to jobs without/,
  );
  assert.match(`${await sent("--url", "me:secret@jobs")}`, /password would go to jobs without/);
  for (const url of ["http://jobs", "https://jobs", "localhost:1", "[::1]:1"]) {
    assert.equal(await sent("--url", url, ...key), true);
  }
});

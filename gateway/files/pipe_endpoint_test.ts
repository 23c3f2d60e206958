import assert from "node:assert/strict";
import { expose, wrap } from "./deps.ts";
import { PipeEndpoint } from "./pipe_endpoint.ts";

type Bytes = Uint8Array<ArrayBuffer>;

/** A pipe that delivers three bytes at a time, so that it splits lines and characters. */
const pipe = () =>
  new TransformStream<Bytes, Bytes>({
    transform(bytes, out) {
      for (let at = 0; at < bytes.length; at += 3) out.enqueue(bytes.slice(at, at + 3));
    },
  });

Deno.test("PipeEndpoint carries Comlink's calls and errors, and reports the end of the other side", async () => {
  const [there, back] = [pipe(), pipe()];
  const caller = new PipeEndpoint(back.readable, there.writable);
  const callee = new PipeEndpoint(there.readable, back.writable);
  const shout = (text: string) => text === "" ? assert.fail("no text") : text.toUpperCase();
  expose(shout, callee);
  const remote = wrap<typeof shout>(caller);
  assert.deepEqual(await Promise.all([remote("é\n🪐"), remote("b")]), ["É\n🪐", "B"]);
  await assert.rejects(remote(""), /no text/);
  await Promise.all([callee.close(), caller.ended, caller.close(), callee.ended]);
});

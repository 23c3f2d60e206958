import assert from "node:assert/strict";
import { keyReader } from "./key_reader_driver.ts";

const whyNot = async (from: string): Promise<Error> => {
  const failed = await keyReader(from)().then(() => null, (error) => error);
  return failed instanceof Error ? failed : assert.fail(`${from} was read`);
};

Deno.test("keyReader() says why a key set can't be had, and keeps paths and hosts to the cause", async () => {
  const folder = await Deno.makeTempDir();
  const missing = await whyNot(`${folder}/keys.json`);
  assert.equal(missing.message, "there is no such file");
  assert.match(String(missing.cause), /keys\.json/);
  assert.match((await whyNot(folder)).message, /^it (is a folder|cannot be read)$/);
  await Deno.writeFile(`${folder}/latin1.json`, Uint8Array.of(0x7b, 0xfc, 0x7d));
  assert.match((await whyNot(`${folder}/latin1.json`)).message, /^it is not UTF-8 text/);
  await Deno.writeTextFile(`${folder}/marked.json`, '\uFEFF{"keys":[]}');
  assert.equal(await keyReader(`${folder}/marked.json`)(), '{"keys":[]}');
  await Deno.remove(folder, { recursive: true });
  const server = Deno.serve(
    { hostname: "127.0.0.1", port: 0, onListen: () => {} },
    () => new Response("", { status: 404 }),
  );
  const url = `http://127.0.0.1:${server.addr.port}/jwks`;
  assert.equal((await whyNot(url)).message, "the server responded with status 404");
  await server.shutdown();
  assert.equal((await whyNot(url)).message, "its server cannot be reached");
});

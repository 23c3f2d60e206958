import assert from "node:assert/strict";
import { HANGS_AFTER_MS } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";

const AS_WINDOWS =
  'Object.defineProperty(Deno, "build", { value: { ...Deno.build, os: "windows" } });';

Deno.test("on Windows the programs that run or check a node end at once, and name WSL", async () => {
  const cwd = await Deno.makeTempDir();
  await using _ = { [Symbol.asyncDispose]: () => Deno.remove(cwd, { recursive: true }) };
  await Deno.writeTextFile(`${cwd}/windows.js`, AS_WINDOWS);
  const config = `${ROOT}deno.json`;
  for (
    const [program, expected] of [["main", 2], ["node/dev/main", 2], [
      "node/doctor/main",
      1,
    ]] as const
  ) {
    const url = new URL(`../../${program}.ts`, import.meta.url).href;
    const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), {
      args: ["run", "-A", "--config", config, "--preload", "./windows.js", url, "--port", "0"],
      cwd,
      signal: AbortSignal.timeout(HANGS_AFTER_MS),
    }).output();
    assert.match(await new Blob([stdout, stderr]).text(), /can't run on Windows.*WSL/, program);
    assert.equal(code, expected, program);
  }
  assert.deepEqual(await Array.fromAsync(Deno.readDir(cwd), ({ name }) => name), ["windows.js"]);
});

/**
 * The program `orrery` in a clone, as `deno task cli`: the command line, and the commands that start a node or use its
 * store.
 * @module
 */

/** Without an exit code, the program goes on running. */
interface Program {
  main(args: string[]): Promise<number | void>;
}

const PROGRAMS: ReadonlyMap<string, string> = new Map([
  ["node", "../main.ts"],
  ["dev", "../node/dev/main.ts"],
  ["doctor", "../node/doctor/main.ts"],
  ["copy-store", "../node/copy/main.ts"],
  ["prepare-store", "../node/prepare_store.ts"],
  ["replay", "../node/replay/main.ts"],
]);

const [verb = "", ...rest] = Deno.args;
const path = PROGRAMS.get(verb);
// A computed name keeps Deno from reading all of them for each command.
const program: Program = await import(path ?? "../gateway/cli.ts");
const code = await program.main(path === undefined ? Deno.args : rest);
if (typeof code === "number") Deno.exit(code);

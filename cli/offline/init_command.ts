/**
 * InitCommand: `init [DIR]`: a first handler, its test, and the lines of `package.json` that run both.
 *
 * Invariant: cli.IN1. What is there stays as it is: it may be repeated in any project.
 * @module
 */
import { readTextFileIfAny } from "../../runtime/files/text_file_driver.ts";
import { EXIT, type ProgramCommand } from "../command.ts";

const HANDLER = `import { defineJob } from "orrery";

export default defineJob({
  name: "hello",
  strict: true,
  retry: { attempts: 3, base: "10s" },
  async run(ctx, { to }) {
    // A step runs once, however often the job is tried.
    const greeting = await ctx.step("greet", () => \`Hello, \${to}!\`);
    ctx.log(greeting);
    return { greeting };
  },
});
`;

const TEST = `import assert from "node:assert/strict";
import { test } from "node:test";
import { createTestNode } from "orrery/testing";
import hello from "../handlers/hello.mjs";

test("hello greets", async () => {
  const node = createTestNode({ handlers: [hello] });
  const job = await node.client.submit("hello", { to: "world" });
  assert.deepEqual(await job.result(), { greeting: "Hello, world!" });
});
`;

const FILES = { "handlers/hello.mjs": HANDLER, "test/hello.test.mjs": TEST } as const;
const SCRIPTS = { dev: "orrery dev", test: "node --test" } as const;
const INSTALL_NOTE =
  'Both need Orrery in this project, installed from git or a tarball: "orrery" on npm is another project.';
/** What `npm init` writes for want of anything better. */
const NO_TEST = /no test specified/;

/** The command. */
export const INIT_COMMAND: ProgramCommand = {
  takes: "[DIR]",
  summary: "create an example handler, its test and npm scripts (works offline)",
  examples: ["init"],
  run: ({ operands: [dir = "."] }, world) => {
    for (const [name, text] of Object.entries(FILES)) {
      const written = writeNew(`${dir}/${name}`, text);
      world.print(written ? `created ${name}` : `${name} already exists: left unchanged`);
    }
    world.print(extendManifest(`${dir}/package.json`));
    world.print("`npx --no-install orrery dev` starts a node, `node --test` runs the test.");
    world.print(INSTALL_NOTE);
    return Promise.resolve(EXIT.done);
  },
};

/** False: there is such a file (cli.IN1). */
function writeNew(path: string, text: string): boolean {
  Deno.mkdirSync(path.slice(0, path.lastIndexOf("/")), { recursive: true });
  try {
    Deno.writeTextFileSync(path, text, { createNew: true });
    return true;
  } catch (error) {
    if (error instanceof Deno.errors.AlreadyExists) return false;
    throw error;
  }
}

/** Adds the scripts that are missing; says what was done. */
function extendManifest(path: string): string {
  const before = readTextFileIfAny(path);
  const manifest = before === undefined
    ? { private: true, type: "module" }
    : parseManifest(path, before);
  const scripts: Record<string, string> = { ...manifest.scripts };
  const added = Object.entries(SCRIPTS).filter(([name]) =>
    scripts[name] === undefined || NO_TEST.test(scripts[name])
  );
  if (added.length === 0) return "package.json already has these scripts: left unchanged";
  Object.assign(scripts, Object.fromEntries(added));
  const indent = /^[ \t]+/m.exec(before ?? "")?.[0] ?? "  ";
  Deno.writeTextFileSync(path, `${JSON.stringify({ ...manifest, scripts }, null, indent)}\n`);
  return `added scripts to package.json: ${added.map(([name]) => name).join(" and ")}`;
}

function parseManifest(path: string, text: string) {
  try {
    return JSON.parse(text);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new Error(`${path} is not JSON: ${why}`);
  }
}

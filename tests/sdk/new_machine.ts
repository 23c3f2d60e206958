/**
 * NewMachine: runs programs as on a machine that has Node.js, npm and git but no Deno, with fresh clones of this tree.
 * @module
 */
import assert from "node:assert/strict";
import { cpSync, existsSync } from "node:fs";
import { dirname } from "node:path";
import { findProgram } from "../../tools/programs.ts";
import { eventually } from "../support/eventually.ts";
import { ROOT } from "../support/node_process.ts";

/** What the `npx` that started the tests has added to their environment. */
const OF_NPX = /^(npm_(config_(yes|package|local_prefix)$|package_|lifecycle_|command$)|INIT_CWD$)/;

/** The command of `deno task build`. The task runner would install packages and extend the path, which npm and pip must do without. */
export const BUILD = [
  Deno.execPath(),
  "run",
  "--allow-all",
  "--no-config",
  "tools/build.ts",
] as const;

export class NewMachine implements AsyncDisposable {
  /** The whole environment of its programs. */
  readonly env: Record<string, string>;
  #folders = 0;

  private constructor(private readonly dir: string) {
    const others = (Deno.env.get("PATH") ?? "").split(":")
      .filter((folder) => findProgram("deno", folder) === undefined);
    this.env = {
      ...Object.fromEntries(
        Object.entries(Deno.env.toObject()).filter(([name]) => !OF_NPX.test(name)),
      ),
      NEXT_TELEMETRY_DISABLED: "1",
      NO_COLOR: "1",
      npm_config_audit: "false",
      npm_config_fund: "false",
      npm_config_prefer_offline: "true",
      PATH: [`${dir}/bin`, ...others, `${dir}/system`].join(":"),
    };
  }

  static async create(): Promise<NewMachine> {
    const machine = new NewMachine(await Deno.makeTempDir({ prefix: "orrery-machine-" }));
    await Deno.mkdir(`${machine.dir}/bin`);
    // They may be in the same folder as Deno.
    for (const name of ["node", "npm", "npx", "git"]) {
      await Deno.symlink(findProgram(name)!, `${machine.dir}/bin/${name}`);
    }
    await linkSystemPrograms(`${machine.dir}/system`);
    await assert.rejects(machine.run(ROOT, "sh", "-c", "command -v deno"));
    return machine;
  }

  /** Runs a program to its end; returns its output, or fails with it. */
  async run(cwd: string, program: string, ...args: string[]): Promise<string> {
    const options = { args, cwd, stdin: "null", env: this.env, clearEnv: true } as const;
    const { success, stdout, stderr } = await new Deno.Command(program, options).output();
    const decoder = new TextDecoder();
    const said = decoder.decode(stdout);
    assert.ok(success, `${program} ${args.join(" ")}\n${said}\n${decoder.decode(stderr)}`);
    return said;
  }

  async emptyFolder(): Promise<string> {
    const folder = `${this.dir}/${++this.#folders}`;
    await Deno.mkdir(folder);
    return folder;
  }

  /** A repository with the files of this tree, committed or not, and nothing that git ignores. */
  async clone(): Promise<string> {
    const folder = await this.emptyFolder();
    const listed = await this.run(ROOT, "git", "ls-files", "-z", "-co", "--exclude-standard");
    for (const path of listed.split("\0")) {
      if (path !== "" && existsSync(ROOT + path)) cpSync(ROOT + path, `${folder}/${path}`);
    }
    const git = (...args: string[]) => this.run(folder, "git", ...args);
    await git("init", "--quiet");
    await git("config", "core.compression", "0");
    await git("add", "--all");
    const author = ["-c", "user.name=test", "-c", "user.email=test@example.com"];
    await git(
      ...author,
      "commit",
      "--quiet",
      "--no-gpg-sign",
      "--no-verify",
      "--message",
      "All files",
    );
    return folder;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Deno.remove(this.dir, { recursive: true });
  }
}

/** `npm install --global deno` can put Deno beside `sh`, whose folder then leaves the path. This takes its place. */
async function linkSystemPrograms(folder: string): Promise<void> {
  const system = dirname(findProgram("sh")!);
  await Deno.mkdir(folder);
  for await (const { name } of Deno.readDir(system)) {
    if (name !== "deno") await Deno.symlink(`${system}/${name}`, `${folder}/${name}`);
  }
}

/** The node's address from this log, once it is ready; the rest is read and dropped. */
export async function readyUrl(log: ReadableStream<Uint8Array<ArrayBuffer>>): Promise<string> {
  let text = "";
  void (async () => {
    for await (const part of log.pipeThrough(new TextDecoderStream())) text += part;
  })();
  const find = () => /"event":"node.ready","http":"([^"]+)"/.exec(text)?.[1];
  return await eventually(find, { what: () => `the ready line in\n${text}` });
}

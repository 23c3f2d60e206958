/**
 * Workspace: a private folder for one test: handlers, configuration, store, ledger; and its nodes.
 *
 * All files of a test are in one folder, the working folder of its nodes, so that tests share no data with each other
 * or with the repository.
 * @module
 */
import { fileURLToPath } from "node:url";
import { Client } from "./client.ts";
import { NodeProcess } from "./node_process.ts";
import { LONG } from "./test_length.ts";

export interface WorkspaceOptions {
  /** Initial files from `tests/handlers`, without `.ts`. */
  readonly handlers?: readonly string[];
  /** Such files that run in the node's process unless tests are long: a sandbox is dear to start. */
  readonly inline?: readonly string[];
  /** Fields of `cluster.json`, section by section. */
  readonly config?: Readonly<Record<string, unknown>>;
  /** Fields of the section `node` that stay when {@link Workspace.configure} replaces the rest. */
  readonly lastingNodeFields?: object;
}

export interface StartOptions {
  readonly env?: Readonly<Record<string, string>>;
  /** Further flags. */
  readonly args?: readonly string[];
  /** False: `args` have the address to listen on. Otherwise a free port. */
  readonly http?: boolean;
  /** In place of `sqlite:` and a file of the workspace. */
  readonly store?: string;
  /** See `LaunchOptions`. */
  readonly through?: readonly string[];
  /** See `LaunchOptions`. */
  readonly source?: string | undefined;
}

const HANDLERS = fileURLToPath(new URL("../handlers/", import.meta.url));

/** A test's folder and its nodes. */
export class Workspace implements AsyncDisposable {
  readonly #nodes: NodeProcess[] = [];

  private constructor(readonly dir: string, private readonly lastingNodeFields?: object) {}

  /** Creates the folder. */
  static async create(options: WorkspaceOptions = {}): Promise<Workspace> {
    const dir = await Deno.makeTempDir({ prefix: "orrery-e2e-" });
    const workspace = new Workspace(dir, options.lastingNodeFields);
    await Deno.mkdir(workspace.path("handlers"));
    for (const name of ["_gates", ...options.handlers ?? []]) await workspace.addHandler(name);
    for (const name of options.inline ?? []) {
      const text = await Deno.readTextFile(`${HANDLERS}${name}.ts`);
      await workspace.writeHandler(
        name,
        LONG ? text : text.replace("export default {", '$& isolation: "inline",'),
      );
    }
    await workspace.configure(options.config ?? {});
    return workspace;
  }

  /** The absolute path of a file in it. */
  path(name: string): string {
    return `${this.dir}/${name}`;
  }

  /** Copies a file of `tests/handlers` into the handlers folder. */
  async addHandler(name: string): Promise<void> {
    await Deno.copyFile(
      `${HANDLERS}${name}.ts`,
      this.path(`handlers/${name.split("/").at(-1)}.ts`),
    );
  }

  /** Writes a handler file from text. */
  async writeHandler(name: string, text: string): Promise<void> {
    await Deno.writeTextFile(this.path(`handlers/${name}.ts`), text);
  }

  /** Opens a gate that jobs of the handler `ledger` wait for, so that a test controls their end, not a clock. */
  async open(gate: string): Promise<void> {
    await Deno.mkdir(this.path("gates"), { recursive: true });
    await Deno.writeTextFile(this.path(`gates/${gate}`), "");
  }

  /**
   * Writes `cluster.json`, which the next start reads. There is one worker, because starting another would take longer
   * than most tests.
   */
  async configure({ executors, ...config }: Readonly<Record<string, unknown>>): Promise<void> {
    const text = JSON.stringify({
      ...config,
      ...this.lastingNodeFields &&
        { node: { ...this.lastingNodeFields, ...config.node as object } },
      executors: { workers: 1, ...executors as object },
    });
    await Deno.writeTextFile(this.path("cluster.json"), text);
  }

  /** Starts the program in this folder without waiting. */
  launch(
    { args = [], http = true, store, env = {}, through, source }: StartOptions = {},
  ): NodeProcess {
    const node = NodeProcess.launch({
      cwd: this.dir,
      args: [
        ...(http ? ["--http", "127.0.0.1:0"] : []),
        ...(args.includes("--handlers") ? [] : ["--handlers", "handlers"]),
        ...["--store", store ?? `sqlite:${this.path("orrery.db")}`],
        ...args,
      ],
      env,
      source,
      ...(through !== undefined && { through }),
    });
    this.#nodes.push(node);
    return node;
  }

  /** Starts a node and waits until it is ready. */
  async start(options: StartOptions = {}): Promise<NodeProcess> {
    const node = this.launch(options);
    await node.ready();
    return node;
  }

  /** Starts a node, and returns it with a client. */
  async serve(options: StartOptions = {}): Promise<{ node: NodeProcess; client: Client }> {
    const node = await this.start(options);
    return { node, client: new Client(() => node.url) };
  }

  /** Lines that handlers appended to a file of the workspace; none when there is no such file. */
  async ledger(name = "ledger"): Promise<string[]> {
    const text = await Deno.readTextFile(this.path(name)).catch(() => "");
    return text.split("\n").filter((line) => line !== "");
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.#nodes) await node[Symbol.asyncDispose]();
    await Deno.remove(this.dir, { recursive: true }).catch(() => {});
  }
}

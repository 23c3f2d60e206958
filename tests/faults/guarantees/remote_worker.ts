/**
 * The remote worker of the guarantees test: a process that reaches the nodes through a load balancer, and its faults.
 * @module
 */
import { fileURLToPath } from "node:url";
import { pause } from "../../support/eventually.ts";
import { type Fault, WORKER_LEASE_MS } from "./plan.ts";

const MAIN = fileURLToPath(new URL("./worker_main.ts", import.meta.url));
const CONFIG = fileURLToPath(new URL("../../../deno.json", import.meta.url));

interface Surroundings {
  readonly folder: string;
  /** Sends a request to one of the nodes. */
  readonly fetch: typeof fetch;
  /** Gets the time at which each of the worker's processes ended, by its name in the record. */
  readonly deaths: Map<string, number>;
}

export class RemoteWorker implements AsyncDisposable {
  readonly #balancer: Deno.HttpServer<Deno.NetAddr>;
  #lives = 0;
  #process: Deno.ChildProcess;

  constructor(private readonly site: Surroundings) {
    const address = { hostname: "127.0.0.1", port: 0, onListen: () => {} };
    this.#balancer = Deno.serve(address, (request) => this.#forward(request));
    this.#process = this.#launch();
  }

  /** Causes the fault, and resolves when it is over. */
  async suffer({ how, ms }: Extract<Fault, { kind: "worker" }>): Promise<void> {
    if (how === "pause") {
      this.#process.kill("SIGSTOP");
      await pause(ms);
      return this.#process.kill("SIGCONT");
    }
    this.#process.kill(how === "kill" ? "SIGKILL" : "SIGTERM");
    await this.#process.status;
    this.site.deaths.set(`worker.${this.#lives}`, Date.now());
    await pause(ms);
    this.#process = this.#launch();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#process.kill("SIGKILL");
    await this.#process.status;
    await this.#balancer.shutdown();
  }

  #launch(): Deno.ChildProcess {
    const url = `http://127.0.0.1:${this.#balancer.addr.port}`;
    return new Deno.Command(Deno.execPath(), {
      args: ["run", "--allow-all", `--config=${CONFIG}`, MAIN, url, `${WORKER_LEASE_MS}ms`],
      cwd: this.site.folder,
      env: { NODE_LIFE: `worker.${++this.#lives}` },
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
  }

  async #forward(request: Request): Promise<Response> {
    const { method, url, signal } = request;
    const headers = { "content-type": "application/json" };
    try {
      const answer = await this.site.fetch(url, {
        method,
        headers,
        body: await request.text(),
        signal,
      });
      return new Response(await answer.text(), { status: answer.status, headers });
    } catch {
      return new Response("no node answered", { status: 502 });
    }
  }
}

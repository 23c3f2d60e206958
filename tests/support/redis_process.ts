/**
 * RedisProcess: a Redis for one test, which can be killed and restarted.
 *
 * It keeps an append-only file, so that acknowledged writes survive SIGKILL; only a power cut needs syncs, which would
 * hold up every other test on the same disk.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { eventually, HANGS_AFTER_MS } from "./eventually.ts";
import { type TestMachine, THIS_COMPUTER } from "./test_network.ts";

/** A running or dead server. */
export class RedisProcess implements AsyncDisposable {
  #child: Deno.ChildProcess;

  private constructor(
    readonly port: number,
    private readonly dir: string,
    private readonly args: readonly string[],
    private readonly machine: TestMachine,
  ) {
    this.#child = this.#launch();
  }

  /** Starts one and waits until it answers. Rejects with the remedy when it is not installed. */
  static async start(more: readonly string[] = [], machine = THIS_COMPUTER): Promise<RedisProcess> {
    const port = freePort();
    const dir = await Deno.makeTempDir({ prefix: "orrery-redis-" });
    const settings = ["--port", `${port}`, "--bind", machine.address, "--dir", dir, "--save", ""];
    if (machine !== THIS_COMPUTER) settings.push("--protected-mode", "no");
    const durable = ["--appendonly", "yes", "--appendfsync", "no"];
    const redis = new RedisProcess(port, dir, [...settings, ...durable, ...more], machine);
    await redis.#answering();
    return redis;
  }

  /** Starts a Sentinel that watches the primary at `primaryPort` as `jobs`, with a quorum of one. It is patient with a silent one. */
  static async sentinel(
    primaryPort: number,
    more: readonly string[] = [],
    machine = THIS_COMPUTER,
  ): Promise<RedisProcess> {
    const port = freePort();
    const dir = await Deno.makeTempDir({ prefix: "orrery-sentinel-" });
    await Deno.writeTextFile(
      `${dir}/sentinel.conf`,
      `port ${port}
bind ${machine.address}
dir ${dir}
sentinel monitor jobs ${machine.address} ${primaryPort} 1
sentinel down-after-milliseconds jobs ${HANGS_AFTER_MS}
sentinel failover-timeout jobs 3000
`,
    );
    const redis = new RedisProcess(
      port,
      dir,
      [`${dir}/sentinel.conf`, "--sentinel", ...more],
      machine,
    );
    await redis.#answering();
    return redis;
  }

  /** The value for `--store`. */
  get url(): string {
    return `redis://${this.machine.address}:${this.port}`;
  }

  get pid(): number {
    return this.#child.pid;
  }

  /** Sends a signal. */
  signal(name: Deno.Signal): void {
    this.#child.kill(name);
  }

  /** Kills it and waits for its end. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#child.status;
  }

  /** Starts it again with its data. */
  async restart(): Promise<void> {
    this.#child = this.#launch();
    await this.#answering();
  }

  /** The first line of the answer to a command. */
  async send(command: string): Promise<string> {
    return (await this.#ask(command)).split("\r\n")[0] ?? "";
  }

  /** A section of the server's `INFO`. */
  info(section: string): Promise<string> {
    return this.#ask(`INFO ${section}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.signal("SIGCONT");
      this.signal("SIGKILL");
    } catch {
      // It has ended.
    }
    await this.#child.status;
    await Deno.remove(this.dir, { recursive: true });
  }

  #launch(): Deno.ChildProcess {
    const [command, ...args] = [...this.machine.through, "redis-server", ...this.args];
    try {
      return new Deno.Command(command as string, {
        args,
        stdin: "null",
        stdout: "null",
        stderr: "null",
      }).spawn();
    } catch (cause) {
      throw new Error("no redis-server on this machine: apt-get install redis-server", { cause });
    }
  }

  async #ask(command: string): Promise<string> {
    using connection = await Deno.connect({ hostname: this.machine.address, port: this.port });
    await connection.write(new TextEncoder().encode(`${command}\r\n`));
    const buffer = new Uint8Array(4_096);
    const count = await connection.read(buffer) ?? 0;
    return new TextDecoder().decode(buffer.subarray(0, count));
  }

  async #answering(): Promise<void> {
    await eventually(
      () => this.send("PING").then((answer) => answer === "+PONG" || undefined, () => undefined),
      {
        what: () => `an answer of redis-server on port ${this.port}`,
      },
    );
  }
}

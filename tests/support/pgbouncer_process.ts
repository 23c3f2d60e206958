/**
 * PgBouncerProcess: a PgBouncer in transaction mode in front of a {@link PostgresProcess}.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { eventually } from "./eventually.ts";
import {
  APP_PASSWORD,
  type PostgresProcess,
  SERVER_USER,
  serverFolder,
} from "./postgres_process.ts";

export interface PgBouncerOptions {
  /** The address of this computer on which it listens. */
  readonly hostname?: string;
  /** Further lines of pgbouncer.ini. */
  readonly settings?: readonly string[];
}

export class PgBouncerProcess implements AsyncDisposable {
  private constructor(
    private readonly hostname: string,
    readonly port: number,
    private readonly dir: string,
    private readonly child: Deno.ChildProcess,
  ) {}

  /** Its few connections to the server take turns, so consecutive statements of a client run on different ones. */
  static async start(
    server: Pick<PostgresProcess, "port">,
    { hostname = "127.0.0.1", settings = [] }: PgBouncerOptions = {},
  ): Promise<PgBouncerProcess> {
    const [port, dir] = [freePort(), await serverFolder("orrery-pgbouncer-")];
    await Deno.writeTextFile(`${dir}/users`, `"app" "${APP_PASSWORD}"\n`);
    await Deno.writeTextFile(
      `${dir}/pgbouncer.ini`,
      `[databases]
app = host=127.0.0.1 port=${server.port}
[pgbouncer]
listen_addr = ${hostname}
listen_port = ${port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = users
pool_mode = transaction
default_pool_size = 6
min_pool_size = 3
server_round_robin = 1
server_login_retry = 0.2
${settings.join("\n")}
`,
    );
    const child = new Deno.Command("pgbouncer", {
      args: ["pgbouncer.ini"],
      cwd: dir,
      stdin: "null",
      stdout: "null",
      stderr: "null",
      ...SERVER_USER,
    }).spawn();
    await eventually(
      () =>
        Deno.connect({ hostname, port }).then(
          (open) => [open.close()],
          () => undefined,
        ),
      { what: () => `PgBouncer on port ${port}` },
    );
    return new PgBouncerProcess(hostname, port, dir, child);
  }

  /** The value for `--store`. */
  get url(): string {
    return `postgres://app:${APP_PASSWORD}@${this.hostname}:${this.port}/app`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill("SIGKILL");
    await this.child.status;
    await Deno.remove(this.dir, { recursive: true });
  }
}

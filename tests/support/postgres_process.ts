/**
 * PostgresProcess: a PostgreSQL for tests, which can be killed, paused, restarted, and given a standby.
 *
 * It runs from the newest programs that Debian has installed, or from the folder in `ORRERY_TESTS_POSTGRES`. Unless a
 * setting says otherwise it doesn't sync its files: commits still survive SIGKILL, and other tests share the disk.
 * @module
 */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { freePort } from "../../bench/harness/redis.ts";
import type { KeyPairFiles } from "../../runtime/files/credentials_driver.ts";
import { Client, type PgClient } from "../../runtime/store/postgres/deps.ts";
import { isInstalled } from "../../tools/programs.ts";
import { eventually } from "./eventually.ts";
import { type TestMachine, THIS_COMPUTER } from "./test_network.ts";

/** Tests of the store are skipped without these. */
export const HAS_POSTGRES = isInstalled("pg_ctlcluster") && isInstalled("pgbouncer");

const VERSIONS = "/usr/lib/postgresql";
const CACHE = `${import.meta.dirname}/../../.cache`;
const NOBODY = 65_534;
/** PostgreSQL and PgBouncer refuse to run as root. */
export const SERVER_USER = Deno.uid() === 0 ? { uid: NOBODY, gid: NOBODY } : {};

/** The role `app` owns the database `app`, and has no other rights. */
export const APP_PASSWORD = "app-s3cret";

export interface PostgresOptions {
  /** As in postgresql.conf. */
  readonly settings?: Readonly<Record<string, string | number>>;
  /** The server's certificate, and the authority of its clients' certificates. */
  readonly tls?: KeyPairFiles & { readonly caFile: string };
  /** Lines of pg_hba.conf that go before the rule that `app` logs in with its password. */
  readonly access?: readonly string[];
  /** Where it runs. Absent: on this computer's loopback. */
  readonly machine?: TestMachine;
}

/** A running or dead server. */
export class PostgresProcess implements AsyncDisposable {
  #child: Deno.ChildProcess | undefined;
  #schemas = 0;

  private constructor(
    readonly port: number,
    private readonly dir: string,
    private readonly machine = THIS_COMPUTER,
  ) {}

  /** Starts one, and waits until it answers. */
  static async start(
    { settings, tls, access = [], machine = THIS_COMPUTER }: PostgresOptions = {},
  ): Promise<PostgresProcess> {
    const server = new PostgresProcess(freePort(), await serverFolder("orrery-postgres-"), machine);
    const clients = machine === THIS_COMPUTER ? "127.0.0.1/32" : "samenet";
    await server.#initialize();
    await server.#write(
      "pg_hba.conf",
      [
        `host all,replication postgres ${clients} trust`,
        ...access,
        `host all all ${clients} scram-sha-256`,
      ].join("\n"),
    );
    if (tls !== undefined) {
      const files = { "server.crt": tls.certFile, "server.key": tls.keyFile, "ca.crt": tls.caFile };
      for (const [name, path] of Object.entries(files)) {
        await server.#write(name, await Deno.readTextFile(path));
      }
    }
    const all = {
      listen_addresses: machine.address,
      unix_socket_directories: "",
      dynamic_shared_memory_type: "mmap",
      fsync: "off",
      ...(tls && { ssl: "on", ssl_ca_file: "ca.crt" }),
      ...settings,
    };
    const lines = Object.entries(all).map(([name, value]) => `${name} = '${value}'\n`);
    await server.#write("postgresql.conf", lines.join(""));
    await server.restart();
    const database = "postgres";
    await server.sql(`create role app login password '${APP_PASSWORD}'`, { database });
    await server.sql("create database app owner app", { database });
    return server;
  }

  /** The value for `--store`. */
  get url(): string {
    return `postgres://app:${APP_PASSWORD}@${this.machine.address}:${this.port}/app`;
  }

  /** The postmaster's. */
  get pid(): number {
    return (this.#child as Deno.ChildProcess).pid;
  }

  /** What the server has logged. */
  get log(): string {
    return Deno.readTextFileSync(`${this.dir}/log`);
  }

  /** `url`, or the URL of a pooler, with a schema that no other caller gets. */
  newStoreUrl(url: string = this.url): string {
    return `${url}${url.includes("?") ? "&" : "?"}schema=store_${++this.#schemas}`;
  }

  /** A connection of the superuser, which the caller ends. */
  async connect(database = "app"): Promise<PgClient> {
    const client = new Client({
      host: this.machine.address,
      port: this.port,
      user: "postgres",
      database,
    });
    client.on("error", () => {});
    await client.connect();
    return client;
  }

  /** Runs a statement as the superuser, by default in the database `app`, and returns its rows. */
  async sql(
    text: string,
    { values = [], database = "app" }: {
      readonly values?: readonly unknown[];
      readonly database?: string;
    } = {},
  ): Promise<unknown[][]> {
    const client = await this.connect(database);
    try {
      return (await client.query({ text, values, rowMode: "array" })).rows ?? [];
    } finally {
      await client.end();
    }
  }

  /** Changes a setting while it runs. */
  async set(name: string, value: string): Promise<void> {
    await this.sql(`alter system set ${name} = '${value}'`);
    await this.sql("select pg_reload_conf()");
    await this.#until(`current_setting('${name}') = '${value}'`);
  }

  /** Starts a standby of it. With `synchronous`, every commit from now on waits for that standby. */
  async startStandby({ synchronous = false } = {}): Promise<PostgresProcess> {
    const standby = new PostgresProcess(freePort(), await serverFolder("orrery-standby-"));
    const source = ["-h", "127.0.0.1", "-p", `${this.port}`, "-U", "postgres"];
    await standby.#run("pg_basebackup", [...source, "-R", "--no-sync", "--checkpoint=fast"]);
    await standby.restart();
    if (synchronous) {
      await this.set("synchronous_standby_names", "*");
      await this.#until("exists (select from pg_stat_replication where sync_state = 'sync')");
    }
    return standby;
  }

  /** Makes this standby a primary. */
  async promote(): Promise<void> {
    await this.sql("select pg_promote()");
  }

  /** Sends a signal to all of its processes. */
  signal(name: Deno.Signal): void {
    if (this.#child === undefined) return;
    const { pid } = this;
    // Stopped, it starts no more of them.
    Deno.kill(pid, "SIGSTOP");
    const children = Deno.readTextFileSync(`/proc/${pid}/task/${pid}/children`);
    for (const child of children.split(" ").filter(Boolean)) Deno.kill(Number(child), name);
    Deno.kill(pid, name);
    if (name !== "SIGSTOP" && name !== "SIGKILL") Deno.kill(pid, "SIGCONT");
  }

  /** Kills it and waits for its end. */
  async kill(): Promise<void> {
    this.signal("SIGKILL");
    await this.#child?.status;
    this.#child = undefined;
  }

  /** Starts it again with its data. */
  async restart(): Promise<void> {
    await eventually(async () => {
      // It refuses to start while the last processes of a killed server are still ending.
      if (this.#child === undefined) this.#launch();
      return await this.sql("select", { database: "postgres" }).catch(() => undefined);
    }, { what: () => `an answer of PostgreSQL, which logged: ${this.log.slice(-1_000)}` });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // A server that ends by itself gives its shared memory back.
    if (this.#child === undefined) await this.restart();
    this.signal("SIGCONT");
    this.#child?.kill("SIGQUIT");
    await this.#child?.status;
    await Deno.remove(this.dir, { recursive: true });
  }

  /** `initdb` takes a second of processor time, so its files are kept for all later servers. */
  async #initialize(): Promise<void> {
    const { size, mtime } = await Deno.stat(program("postgres"));
    const archive = `${CACHE}/postgres-${size}-${mtime?.getTime()}-${Deno.uid()}.tar`;
    if (existsSync(archive)) return await this.#tar("-xf", archive);
    await this.#run("initdb", [
      "--no-sync",
      "--no-locale",
      "-E",
      "UTF8",
      "-A",
      "trust",
      "-U",
      "postgres",
    ]);
    await Deno.mkdir(CACHE, { recursive: true });
    const draft = await Deno.makeTempFile({ dir: CACHE });
    await this.#tar("-cSf", draft, "data");
    await Deno.rename(draft, archive);
  }

  async #tar(...args: string[]): Promise<void> {
    const { success, stderr } = await new Deno.Command("tar", { args, cwd: this.dir }).output();
    assert.ok(success, `tar: ${new TextDecoder().decode(stderr)}`);
  }

  #launch(): void {
    const { through } = this.machine;
    // Only root may enter a machine, so the user changes afterwards.
    const asServer = ["setpriv", `--reuid=${NOBODY}`, `--regid=${NOBODY}`, "--clear-groups"];
    const [command, ...args] = [
      ...through.length > 0 ? [...through, ...asServer] : [],
      ...["sh", "-c", 'exec "$0" -D data -p "$1" 2>>log', program("postgres"), `${this.port}`],
    ];
    const child = this.#child = new Deno.Command(command as string, {
      args,
      cwd: this.dir,
      stdin: "null",
      stdout: "null",
      ...through.length === 0 && SERVER_USER,
    }).spawn();
    void child.status.then(() => {
      if (this.#child === child) this.#child = undefined;
    });
  }

  async #until(condition: string): Promise<void> {
    await eventually(async () => (await this.sql(`select where ${condition}`))[0], {
      what: () => condition,
    });
  }

  async #run(name: string, args: readonly string[]): Promise<void> {
    const options = { args: ["-D", "data", ...args], cwd: this.dir, ...SERVER_USER };
    const { success, stderr } = await new Deno.Command(program(name), options).output();
    assert.ok(success, `${name}: ${new TextDecoder().decode(stderr)}`);
  }

  async #write(name: string, text: string): Promise<void> {
    const path = `${this.dir}/data/${name}`;
    await Deno.writeTextFile(path, text, { mode: 0o600 });
    if (SERVER_USER.uid !== undefined) await Deno.chown(path, NOBODY, NOBODY);
  }
}

/** A new folder that belongs to {@link SERVER_USER}. */
export async function serverFolder(prefix: string): Promise<string> {
  const dir = await Deno.makeTempDir({ dir: "/tmp", prefix });
  if (SERVER_USER.uid !== undefined) await Deno.chown(dir, NOBODY, NOBODY);
  return dir;
}

/** The path of one of PostgreSQL's programs, such as `pg_dump`. */
export function program(name: string): string {
  const newest = () => Math.max(...[...Deno.readDirSync(VERSIONS)].map(({ name }) => Number(name)));
  return `${Deno.env.get("ORRERY_TESTS_POSTGRES") ?? `${VERSIONS}/${newest()}/bin`}/${name}`;
}

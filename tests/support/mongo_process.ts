/**
 * MongoProcess: a MongoDB server for tests, which can be killed and restarted, and replica sets of them.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { type Document, MongoClient } from "../../runtime/store/mongodb/deps.ts";
import { isInstalled } from "../../tools/programs.ts";
import { eventually, HANGS_AFTER_MS } from "./eventually.ts";
import { type TestMachine, THIS_COMPUTER } from "./test_network.ts";

/** Tests that need a server are skipped without one. */
export const HAS_MONGODB: boolean = isInstalled("mongod");

/** The arguments of a server whose commands a test can make fail. */
export const FAIL_POINTS: readonly string[] = ["--setParameter", "enableTestCommands=1"];

const SET_NAME = "rs0";

type FailMode = "once" | "alwaysOn" | "off";

/** Where a server runs, and keeps its data. */
interface Place {
  /** Absent: the system's temporary folder, which may be in memory. */
  readonly parent?: string;
  /** Absent: this computer's loopback. */
  readonly machine?: TestMachine;
}

/** A running or dead server. */
export class MongoProcess implements AsyncDisposable {
  #child: Deno.ChildProcess;
  #hasEnded = false;

  private constructor(
    readonly port: number,
    private readonly dir: string,
    private args: readonly string[],
    private readonly machine: TestMachine,
  ) {
    this.#child = this.#launch();
  }

  /** Starts a standalone server, and waits until it answers. */
  static async standalone(
    more: readonly string[] = [],
    { parent, machine = THIS_COMPUTER }: Place = {},
  ): Promise<MongoProcess> {
    const port = freePort();
    const dir = await Deno.makeTempDir({
      prefix: "orrery-mongodb-",
      ...(parent && { dir: parent }),
    });
    const server = new MongoProcess(port, dir, [
      ...["--port", `${port}`, "--bind_ip", machine.address, "--nounixsocket", "--dbpath", dir],
      ...["--wiredTigerCacheSizeGB", "0.5"],
      ...["--setParameter", "diagnosticDataCollectionEnabled=false"],
      ...more,
    ], machine);
    await server.#answering();
    return server;
  }

  /** Starts a member of a replica set that is not initiated yet. */
  static member(more: readonly string[] = [], place?: Place): Promise<MongoProcess> {
    return MongoProcess.standalone(["--replSet", SET_NAME, "--oplogSize", "256", ...more], place);
  }

  /** Starts a replica set of one member, and waits until that is its primary. */
  static async start(more: readonly string[] = [], place?: Place): Promise<MongoProcess> {
    const server = await MongoProcess.member(more, place);
    await initiate([server]);
    return server;
  }

  get pid(): number {
    return this.#child.pid;
  }

  get host(): string {
    return `${this.machine.address}:${this.port}`;
  }

  /** The value for `--store`. */
  get url(): string {
    return `mongodb://${this.host}/orrery`;
  }

  /** Runs a command in the database `admin` of this very server. */
  async command(command: Document): Promise<Document> {
    if (this.#hasEnded) throw new Error(`mongod on port ${this.port} has ended`);
    const options = { directConnection: true, serverSelectionTimeoutMS: HANGS_AFTER_MS };
    const client = new MongoClient(`mongodb://${this.host}`, options);
    try {
      return await client.db("admin").command(command);
    } finally {
      await client.close();
    }
  }

  /** Makes matching commands fail or stall: the next one, all, or none. The result waits until one has come. */
  fail(when: FailMode, data: Document = {}): Promise<() => Promise<unknown>> {
    return this.failPoint("failCommand", when, data);
  }

  /** The same for any of the server's fail points. */
  async failPoint(
    name: string,
    when: FailMode,
    data: Document = {},
  ): Promise<() => Promise<unknown>> {
    const mode = when === "once" ? { times: 1 } : when;
    const { count } = await this.command({ configureFailPoint: name, mode, data });
    return () =>
      this.command({ waitForFailPoint: name, timesEntered: count + 1, maxTimeMS: HANGS_AFTER_MS });
  }

  signal(name: Deno.Signal): void {
    this.#child.kill(name);
  }

  /** Kills it and waits for its end. */
  async kill(signal: Deno.Signal = "SIGKILL"): Promise<void> {
    this.signal(signal);
    await this.#child.status;
  }

  /** Starts it again with its data, and with `more` arguments from now on. */
  async restart(more: readonly string[] = []): Promise<void> {
    this.args = [...this.args, ...more];
    this.#child = this.#launch();
    await this.#answering();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    try {
      this.signal("SIGKILL");
    } catch {
      // It has ended.
    }
    await this.#child.status;
    await Deno.remove(this.dir, { recursive: true });
  }

  /** The same without waiting, for a server that lives as long as its file of tests. */
  remove(): void {
    this.signal("SIGKILL");
    Deno.removeSync(this.dir, { recursive: true });
  }

  #launch(): Deno.ChildProcess {
    const log = ["--logpath", `${this.dir}/log`, "--logappend"];
    const [command, ...args] = [...this.machine.through, "mongod", ...this.args, ...log];
    const child = new Deno.Command(command as string, { args, stdin: "null", stdout: "null" })
      .spawn();
    this.#hasEnded = false;
    void child.status.then(() => this.#hasEnded = true);
    return child;
  }

  async #answering(): Promise<void> {
    await eventually(async () => {
      if (this.#hasEnded) {
        throw new Error(`mongod has ended:\n${await Deno.readTextFile(`${this.dir}/log`)}`);
      }
      const connection = await Deno.connect({ hostname: this.machine.address, port: this.port })
        .catch(() => undefined);
      connection?.close();
      return connection;
    }, { what: `MongoDB listens on port ${this.port}` });
  }
}

/** A replica set of three members. */
export class MongoReplicaSet implements AsyncDisposable {
  private constructor(readonly members: readonly MongoProcess[], readonly url: string) {}

  static async start(more: readonly string[] = []): Promise<MongoReplicaSet> {
    const members = await Promise.all([1, 2, 3].map(() => MongoProcess.member(more)));
    return new MongoReplicaSet(members, await initiate(members));
  }

  /** Waits until there is one. */
  primary(): Promise<MongoProcess> {
    return primaryOf(this.members);
  }

  /** Returns the primary, which stays it from now on, however long the machine holds up a member. */
  keepPrimary(): Promise<MongoProcess> {
    let last: unknown;
    return eventually(async () => {
      const primary = await this.primary();
      const { config } = await primary.command({ replSetGetConfig: 1 });
      config.version++;
      config.settings.electionTimeoutMillis = HANGS_AFTER_MS;
      // It is refused while an election is under way.
      return await primary.command({ replSetReconfig: config })
        .then(() => primary, (error) => void (last = error));
    }, { what: () => `a replica set without elections: ${last}` });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const member of this.members) await member[Symbol.asyncDispose]();
  }
}

/** Makes a replica set of `members`, with short elections, and waits for its primary. Returns the value for `--store`. */
export async function initiate(members: readonly MongoProcess[]): Promise<string> {
  await members[0]?.command({
    replSetInitiate: {
      _id: SET_NAME,
      members: members.map(({ host }, _id) => ({ _id, host })),
      settings: { electionTimeoutMillis: 2_000, heartbeatIntervalMillis: 500 },
    },
  });
  await primaryOf(members);
  return `mongodb://${members.map(({ host }) => host).join(",")}/orrery?replicaSet=${SET_NAME}`;
}

/** Waits until one of `members` is the primary. */
function primaryOf(members: readonly MongoProcess[]): Promise<MongoProcess> {
  return eventually(async () => {
    for (const member of members) {
      const hello = await member.command({ hello: 1 }).catch(() => undefined);
      if (hello?.isWritablePrimary) return member;
    }
    return undefined;
  }, { what: "a replica set has a primary" });
}

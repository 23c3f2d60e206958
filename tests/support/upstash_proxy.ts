/**
 * UpstashProxy: makes a local Redis behave as Upstash's documentation describes its service.
 *
 * It enforces the sizes of requests, replies of scripts, keys, hash fields and set members; a list of commands, also
 * within scripts; Lua Strict Key Locking; one database; and the sections of `INFO`. Scripts get only `pack` and `unpack`
 * of `cmsgpack`, and no `struct`, because the documentation names no more. Quotas are used up when a test says so.
 * It has no replicas and no disk, and doesn't limit the size of a record or the commands of a second.
 *
 * Replies pass unread: a request that is refused, or answered here, becomes one that Redis answers that way.
 *
 * Source: github.com/upstash/docs, redis/: commands, troubleshooting, overall/billing, features/key-locking.
 * @module
 */
import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";

/** Of the smallest plans. */
const REQUEST_BYTES_MAX = 10_000_000;
/** Of a key, a field or a member. */
const NAME_BYTES_MAX = 32 * 1024;
/** Documented commands that are not counted against the quota. */
const FREE = ["AUTH", "CLIENT", "HELLO", "INFO", "PING", "QUIT"];
/** Documented commands. Before you add one, look it up in Upstash's command reference. */
const COMMANDS = [
  ...FREE,
  ..."SELECT TIME WAIT EVAL EVALSHA DEL EXISTS GET GETRANGE INCR MGET MSET SET STRLEN".split(" "),
  ..."HDEL HEXISTS HGET HGETALL HINCRBY HKEYS HLEN HMGET HSCAN HSET LLEN LRANGE LTRIM RPUSH".split(
    " ",
  ),
  ..."SADD SCARD SINTER SMEMBERS SREM ZADD ZCARD ZCOUNT ZRANGE ZRANGEBYLEX ZRANGEBYSCORE".split(
    " ",
  ),
  ..."ZREM ZREMRANGEBYRANK ZREMRANGEBYSCORE ZREVRANGEBYLEX ZREVRANGEBYSCORE ZSCORE ZUNION".split(
    " ",
  ),
];
const CLOSING_MS_MAX = 2_000;
const CHECKS = Deno.readTextFileSync(new URL("./upstash_proxy.lua", import.meta.url));

type Command = readonly (Buffer | string)[];

export class UpstashProxy implements AsyncDisposable {
  /** The console's setting Eviction. */
  evicts = false;
  /** The quota that is used up. */
  exceeded: "size" | "requests" | null = null;
  /** Requests so far that count against the quota. */
  requests = 0;
  readonly #server = createServer({ allowHalfOpen: true }, (near) => this.#serve(near));
  readonly #sockets = new Set<Socket>();
  /** By their SHA-1. */
  readonly #scripts = new Map<string, string>();

  private constructor(private readonly redisPort: number) {}

  /** Listens on loopback, in front of the Redis at `redisPort` of this machine. */
  static async start(redisPort: number): Promise<UpstashProxy> {
    const proxy = new UpstashProxy(redisPort);
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  /** The value for `--store`. */
  get url(): string {
    return `redis://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Clients that are closing get their last replies first. */
  async [Symbol.asyncDispose](): Promise<void> {
    const sockets = [...this.#sockets];
    const timer = setTimeout(() => sockets.forEach((socket) => socket.destroy()), CLOSING_MS_MAX);
    const closed = sockets.map((socket) => new Promise((resolve) => socket.on("close", resolve)));
    await Promise.all([...closed, once(this.#server.close(), "close")]);
    clearTimeout(timer);
  }

  #serve(near: Socket): void {
    const far = connect(this.redisPort, "127.0.0.1");
    for (const [socket, other] of [[near, far], [far, near]] as const) {
      this.#sockets.add(socket.setNoDelay());
      socket.on("error", () => other.destroy()).on("close", () => this.#sockets.delete(socket));
    }
    far.pipe(near);
    near.on("end", () => far.end());
    /** Its first `size` bytes are unread. It grows by doubling: a copy for each chunk would take seconds. */
    let room: Buffer = Buffer.alloc(0);
    let size = 0;
    const first = () => firstCommand(room.subarray(0, size));
    near.on("data", (chunk: Buffer) => {
      if (size + chunk.length > room.length) {
        room = Buffer.concat([room], 2 * (size + chunk.length));
      }
      size += chunk.copy(room, size);
      for (let next = first(); next !== null; next = first()) {
        [room, size] = [room.subarray(next.bytes), size - next.bytes];
        far.write(encoded(this.#forwarded(next.command, next.bytes)));
      }
    });
  }

  #forwarded(command: Command, bytes: number): Command {
    const [word, first = "", ...rest] = command;
    const name = String(word).toUpperCase();
    if (!COMMANDS.includes(name)) return refusal(`ERR Command is not available: '${name}'`);
    if (bytes > REQUEST_BYTES_MAX) return refusal("ERR max request size exceeded");
    if (name === "INFO") return ["ECHO", this.#info(String(first))];
    if (FREE.includes(name)) return command;
    if (this.exceeded === "requests") return refusal("ERR max requests limit exceeded.");
    this.requests++;
    switch (name) {
      case "SELECT":
        return String(first) === "0" ? command : refusal("ERR Only 0th database is supported");
      case "EVAL":
        this.#scripts.set(createHash("sha1").update(first).digest("hex"), String(first));
        return ["EVAL", this.#checked(String(first)), ...rest];
      case "EVALSHA": {
        const script = this.#scripts.get(String(first));
        if (script === undefined) return refusal("NOSCRIPT No matching script. Please use EVAL.");
        return ["EVAL", this.#checked(script), ...rest];
      }
    }
    return command;
  }

  #checked(script: string): string {
    return `local COMMANDS = { ${COMMANDS.map((name) => `${name} = 1`).join()} }
      local IS_FULL = ${this.exceeded === "size"}
      local REQUEST_BYTES_MAX, NAME_BYTES_MAX = ${REQUEST_BYTES_MAX}, ${NAME_BYTES_MAX}
      ${CHECKS}
      return checked((function()\n${script}\nend)())`;
  }

  /** A section that Upstash lacks is only its heading. */
  #info(section: string): string {
    const sections: Readonly<Record<string, string>> = {
      server: "upstash_version:1.19.0\r\nredis_version:8.4.0\r\nredis_mode:standalone",
      memory: `used_memory:0\r\nmaxmemory_policy:${
        this.evicts ? "optimistic-volatile" : "noeviction"
      }`,
      // Not documented: the worst that a service with its own kind of persistence could say.
      persistence: "loading:0\r\naof_enabled:0",
      replication: "role:master\r\nconnected_slaves:0",
      stats: `total_data_size:${this.exceeded === "size" ? 2 ** 28 : 0}\r\nmax_data_size:${
        2 ** 28
      }`,
    };
    const names = section === "" ? Object.keys(sections) : [section];
    return names.map((name) => `# ${name}\r\n${sections[name] ?? ""}\r\n`).join("");
  }
}

function refusal(message: string): Command {
  return ["EVAL", "return { err = ARGV[1] }", "0", message];
}

/** The command at the start of `bytes`, an array of bulk strings, and its size; null: it has not all arrived. */
function firstCommand(bytes: Buffer): { readonly command: Command; readonly bytes: number } | null {
  let at = 0;
  const length = (): number | null => {
    const end = bytes.indexOf("\r\n", at);
    if (end < 0) return null;
    const number = Number(bytes.toString("latin1", at + 1, end));
    at = end + 2;
    return number;
  };
  const count = length();
  if (count === null) return null;
  const command: Buffer[] = [];
  while (command.length < count) {
    const size = length();
    if (size === null || at + size + 2 > bytes.length) return null;
    command.push(bytes.subarray(at, at + size));
    at += size + 2;
  }
  return { command, bytes: at };
}

function encoded(command: Command): Buffer {
  const parts = command.flatMap((part) => [`$${Buffer.byteLength(part)}\r\n`, part, "\r\n"]);
  return Buffer.concat(
    [`*${command.length}\r\n`, ...parts].map((part) =>
      typeof part === "string" ? Buffer.from(part) : part
    ),
  );
}

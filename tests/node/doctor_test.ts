/** `orrery doctor` on wrong set-ups: it names each, and says nothing of them where they are right. */
import assert from "node:assert/strict";
import { freePort } from "../../bench/harness/redis.ts";
import { examine, type ExamineOptions } from "../../node/doctor/examine.ts";
import { Engine } from "../../runtime/store/sqlite/engine/engine.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { Nginx } from "../support/nginx.ts";
import { RedisProcess } from "../support/redis_process.ts";
import { SmtpServer } from "../support/smtp_server.ts";
import { LONG } from "../support/test_length.ts";
import { Workspace } from "../support/workspace.ts";

type Sections = Readonly<Record<string, unknown>> & { readonly node?: object };
type Options = ExamineOptions & { readonly env?: Readonly<Record<string, string>> };
type Case = readonly [RegExp, Sections, Options?];

const AMPLE = { openFiles: 65_536, memoryBytes: 2 ** 33 };
const KEY = { name: "ci", sha256: "0".repeat(64), scopes: ["read"] };

/** The notes, warnings and errors, one on each line. */
async function complaints(
  sections: Sections,
  { env = {}, ...options }: Options = {},
): Promise<string> {
  const config = {
    store: { url: "sqlite::memory:" },
    ...sections,
    node: { http: "127.0.0.1:0", ...sections.node },
  };
  const sources = { args: [], env, readFile: () => JSON.stringify(config) };
  const all = await Array.fromAsync(
    examine(sources, { limits: () => Promise.resolve(AMPLE), ...options }),
  );
  return all.filter(({ level }) => level !== "ok")
    .map(({ level, subject, message }) => `${level} ${subject}: ${message}`).join("\n");
}

async function assertNamed(right: Sections, cases: readonly Case[]): Promise<void> {
  const usual = await complaints(right);
  assert.doesNotMatch(usual, /^error/m);
  for (const [wanted, sections, options] of cases) {
    assert.doesNotMatch(usual, wanted);
    assert.match(await complaints({ ...right, ...sections }, options), wanted);
  }
}

Deno.test("doctor names what is wrong with files, keys and the machine", {
  ignore: !isInstalled("openssl"),
}, async () => {
  await using authority = await Authority.create();
  const { dir } = authority;
  const [tls, ending] = [await authority.issue("node"), await authority.issue("old", { days: 2 })];
  const storeAt = (name: string) => ({ store: { url: `sqlite:${dir}/${name}` } });
  for (const name of ["good", "ahead"]) new Engine({ path: `${dir}/${name}`, shards: 256 }).close();
  await Deno.utime(`${dir}/ahead`, new Date(), new Date(Date.now() + 86_400_000));
  await Deno.chmod(authority.caFile, 0o644);
  using taken = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const secret = (source: object) => ({
    secrets: { s: { ...source, namespaces: null, commands: ["sh"] } },
  });
  const limited = (to: object) => ({ limits: () => Promise.resolve({ ...AMPLE, ...to }) });
  await assertNamed({ ...storeAt("good"), node: { tls } }, [
    [/error node.slot: unknown/, { node: { slot: 1 } }],
    [/error store.tls: needs/, { store: { tls: {} } }],
    [/error shards: the store has 256/, { shards: 8 }],
    [/error store: .*not a database/, storeAt("ca.pem")],
    [/error disk: .*not a folder/, storeAt("ca.pem/a")],
    [/clock: .*future/, storeAt("ahead")],
    [/node.http: .*in use/, { node: { http: `127.0.0.1:${taken.addr.port}` } }],
    [/warning node.tls: .*expires on/, { node: { tls: ending } }],
    [/error node.tls: .*not the key/, { node: { tls: { ...tls, keyFile: ending.keyFile } } }],
    [/ci expired on 2020/, { security: { keys: [{ ...KEY, expires: "2020-01-01T00:00:00Z" }] } }],
    [/error secrets.s: .*no such file/, secret({ file: `${dir}/none` })],
    [/error secrets.s: .*ORRERY_S is not set/, secret({ env: "ORRERY_S" })],
    [/every user/, secret({ file: authority.caFile })],
    [/error handlers.dir/, { handlers: { dir: `${dir}/none` } }],
    [/open files: a limit of 256 /, {}, limited({ openFiles: 256 })],
    [/memory: .*of 512 MiB/, {}, limited({ memoryBytes: 2 ** 29 })],
    [/connect directly: set egress.useProxy/, {}, { env: { HTTPS_PROXY: "proxy.test:3128" } }],
    [/error egress.useProxy: .*is set/, { egress: { useProxy: true } }],
    [/error egress: HTTP_PROXY must be(?!.*hunter)/, { egress: { useProxy: true } }, {
      env: { HTTP_PROXY: "socks5://ann:hunter@127.0.0.1:1" },
    }],
    [/error HTTP_PROXY: .*can't be reached/, { egress: { useProxy: true } }, {
      env: { HTTP_PROXY: `127.0.0.1:${freePort()}` },
    }],
    [/warning egress.proxyChecksTargets/, { egress: { useProxy: true, proxyChecksTargets: true } }],
    [/HTTP_PROXY: requests to this machine/, {}, { env: { http_proxy: "http://proxy.test" } }],
    [/rollback: there is no store/, storeAt("none"), { rollback: true }],
  ]);
  await assert.rejects(Deno.stat(`${dir}/none`));
});

Deno.test("doctor names the mail relays without STARTTLS, and sends them no password", async () => {
  await using smtp = SmtpServer.start();
  const heard: string[] = [];
  smtp.answer = (line) => void heard.push(line);
  const url = `smtp://me@127.0.0.1:${smtp.port}`;
  const mail = { type: "email", from: "a@b", to: ["c@d"], allowPrivate: true };
  const login = { ...mail, passwordEnv: "ORRERY_P" };
  const channels = {
    plain: { ...login, url },
    hidden: { ...login, urlEnv: "ORRERY_U" },
    said: { ...login, url, requireTls: false },
    away: { ...login, url: `smtp://me@127.0.0.1:${freePort()}` },
    implicit: { ...login, url: "smtps://me@127.0.0.1" },
    anonymous: { ...mail, url },
  };
  const said = await complaints({ alerts: { channels } }, {
    env: { ORRERY_P: "p", ORRERY_U: url },
  });
  assert.deepEqual(said.match(/^\w+ alerts\.channels\.\w+(?=.*STARTTLS)/gm), [
    "warning alerts.channels.said",
    "error alerts.channels.plain",
    "error alerts.channels.hidden",
    "note alerts.channels.away",
  ]);
  assert.doesNotMatch(heard.join(), /AUTH|MAIL/);
});

Deno.test("doctor names what is wrong with Redis, and writes nothing", {
  ignore: !isInstalled("redis-server"),
}, async () => {
  await using redis = await RedisProcess.start();
  const { url } = redis;
  const node = { peer: `127.0.0.1:${freePort()}`, seeds: [`127.0.0.1:${freePort()}`] };
  await redis.send("ACL SETUSER weak on >pw ~* +@all -@scripting");
  await assertNamed({ store: { url }, node }, [
    [/clock: .* s behind/, {}, { wallMs: () => Date.now() - 90_000 }],
    [/no replica/, { store: { url, durability: "replicated" } }],
    [/^error store: .* commandTimeout/m, { store: { url: `${url}?commandTimeout=9000` } }],
    [/WRONGPASS/, { store: { url: url.replace("//", "//weak:no@") } }],
    [/NOPERM/, { store: { url: url.replace("//", "//weak:pw@") } }],
    [/node.peer: no other/, { node: { peer: null } }],
    [new RegExp(`node.peer: 127.0.0.1:${redis.port} is in use`), {
      node: { ...node, processes: 2, peer: `127.0.0.1:${redis.port - 1}` },
    }],
    [/error node.advertise/, { node: { ...node, advertise: "0.0.0.0:7400" } }],
  ]);
  assert.equal(await redis.send("DBSIZE"), ":0");
  for (const setting of ["appendonly no", "maxmemory-policy allkeys-lru", "maxmemory 1mb"]) {
    await redis.send(`CONFIG SET ${setting}`);
  }
  assert.match(await complaints({ store: { url } }), /may evict[^]*append-only[^]*raise maxmemory/);
});

Deno.test("doctor names a proxy that limits uploads, buffers, or leads nowhere", {
  ignore: !LONG || !isInstalled("nginx"),
}, async () => {
  await using workspace = await Workspace.create();
  const [node, port] = [await workspace.start(), freePort()];
  await using _nginx = await Nginx.start(
    port,
    `server {
    listen 127.0.0.1:${port};
    location /good/ { proxy_pass ${node.url}/; client_max_body_size 0; }
    location /bad/ { proxy_pass ${node.url}/; proxy_ignore_headers X-Accel-Buffering; }
    location / { return 404; }
  }`,
  );
  const at = (path: string) => ({ node: { hosts: [`http://127.0.0.1:${port}/${path}`] } });
  await assertNamed(at("good"), [
    [/refuses large[^]*buffers event streams/, at("bad")],
    [/no node answers .*404/, at("none")],
  ]);
  await node.end("SIGKILL");
});

Deno.test("doctor notes the settings without effect, which doesn't fail --strict", async () => {
  const channels = { ops: { type: "slack", url: "https://chat.example/hook" } };
  const rules = [{ on: ["node.lost"], match: { queue: "mail" }, channels: ["ops"] }];
  const said = await complaints({ handlers: { inline: ["hello"] }, alerts: { channels, rules } });
  assert.match(said, /^note configuration: handlers\.inline has no effect/m);
  assert.match(said, /^note configuration: alerts\.rules\[0\]/m);
  assert.doesNotMatch(said, /^(warning|error) configuration/m);
});

Deno.test("doctor names the queues whose stored settings override the file", async () => {
  const queues = { a: { concurrency: 10 }, paused: { concurrency: 10 } };
  await using workspace = await Workspace.create({ config: { queues } });
  const { node, client } = await workspace.serve();
  await client.queue("a", { concurrency: 3 });
  await client.queue("paused", { paused: true });
  const store = { url: `sqlite:${workspace.path("orrery.db")}` };
  const named = async (sections: Sections) =>
    (await complaints({ store, ...sections })).match(/(?<=^note queues: ).*?(?=\. A reset)/gm);
  const said = "the stored settings of the queue a override cluster.json: concurrency is 3, not";
  assert.deepEqual(await named({ queues, node: { http: new URL(node.url).host } }), [`${said} 10`]);
  await node.end("SIGTERM");
  const lowered = { a: { concurrency: 1 }, paused: { concurrency: 1 } };
  assert.deepEqual(await named({ queues: lowered }), [`${said} 1`]);
});

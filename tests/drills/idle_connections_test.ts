/** Idle connections behind a firewall that forgets them, and those of a client that has vanished. */
import assert from "node:assert/strict";
import { serveGateway } from "../../gateway/serve.ts";
import { systemClock } from "../../runtime/system/system_clock.ts";
import { readKeyPair } from "../../runtime/files/credentials_driver.ts";
import { isInstalled } from "../../tools/programs.ts";
import { Authority } from "../support/authority.ts";
import { eventually, pause } from "../support/eventually.ts";
import { ip } from "../support/ip_command.ts";
import { PgBouncerProcess } from "../support/pgbouncer_process.ts";
import { HAS_POSTGRES, PostgresProcess } from "../support/postgres_process.ts";
import { hasTestNetwork, type TestMachine, TestNetwork } from "../support/test_network.ts";

const ignore = !isInstalled("nft") || !await hasTestNetwork({ sideBySide: true });
const FORGETS_SECONDS = 25;
/** One probe is not enough for an answer that takes so long. */
const ANSWER_MS = 50_000;

function runOn({ through: [command, ...rest] }: TestMachine, args: string[], env = {}) {
  return new Deno.Command(command as string, {
    args: [...rest, ...args],
    env,
    stdin: "piped",
    stdout: "piped",
  })
    .spawn();
}

Deno.test(
  "slow answers pass a firewall that forgets, except those for fetch",
  { ignore },
  async () => {
    await using network = await TestNetwork.create({ sideBySide: true });
    await using authority = await Authority.create();
    const machine = await network.add();
    await network.trackConnections(0, FORGETS_SECONDS);
    await network.dropForgotten(0);
    const at = { hostname: network.gateway, port: 0, onListen() {} };
    const answer = () => pause(ANSWER_MS).then(() => new Response());
    const tls = readKeyPair(await authority.issue("server", { names: `IP:${network.gateway}` }));
    const [http, https] = [Deno.serve(at, answer), Deno.serve({ ...at, ...tls }, answer)];
    using smtp = Deno.listen(at);
    const greeted = smtp.accept().then(async (connection) => {
      using _ = connection;
      await pause(ANSWER_MS);
      await connection.write(new TextEncoder().encode("554 heard\r\n"));
    });
    const urls = Object.entries({ http, https, smtp })
      .map(([scheme, { addr }]) => `${scheme}://${network.gateway}:${addr.port}`);
    const program = [Deno.execPath(), "run", "-A", `${import.meta.dirname}/slow_calls.ts`, ...urls];
    const env = { CA: Deno.readTextFileSync(authority.caFile), WAIT_MS: `${ANSWER_MS + 20_000}` };
    const child = runOn(machine, program, env);
    await child.stdin.close();
    const ends = await new Response(child.stdout).json();
    await Promise.all([child.status, greeted, network.mend(), http.shutdown(), https.shutdown()]);
    assert.match(ends.join("\n"), /^200\n200\n.*554 heard.*\nTimeoutError/);
  },
);

Deno.test(
  "the gateway closes the connections of a vanished client, and no others",
  { ignore },
  async () => {
    await using network = await TestNetwork.create({ sideBySide: true });
    const [lost, healthy] = [await network.add(), await network.add()];
    const polls = new Map<string, AbortSignal>();
    const over = Promise.withResolvers<void>();
    const fetch = async ({ url, signal }: Request) => {
      polls.set(new URL(url).pathname, signal);
      await over.promise;
      return new Response("answered");
    };
    const served = serveGateway({ fetch, stop: () => Promise.resolve() }, {
      clock: systemClock,
      host: network.gateway,
      port: 0,
      onClosed() {},
    });
    await using _ = { [Symbol.asyncDispose]: () => (over.resolve(), served.stop()) };
    const poll = (machine: TestMachine, path: string) =>
      runOn(machine, [
        Deno.execPath(),
        "eval",
        `console.log(await (await fetch("${served.url}${path}")).text())`,
      ]);
    // The healthy one is silent for longer.
    await using patient = poll(healthy, "/healthy");
    await eventually(() => polls.get("/healthy"), { what: "the healthy client's poll" });
    await using _vanishing = poll(lost, "/lost");
    const signal = await eventually(() => polls.get("/lost"), { what: "the other poll" });
    await ip(`${lost.through.slice(1).join(" ")} ip address flush dev eth0`);
    await eventually(() => signal.aborted || undefined, { what: "the end of the lost connection" });
    over.resolve();
    assert.equal(await new Response(patient.stdout).text(), "answered\n");
  },
);

Deno.test(
  "with the manual's settings, PgBouncer closes the connection of a vanished node",
  { ignore: ignore || !HAS_POSTGRES },
  async () => {
    const manual = Deno.readTextFileSync(`${import.meta.dirname}/../../docs/reference/stores.md`);
    const settings = manual.match(/(?<=`)tcp_\w+ = \d+(?=`)/g) ?? [];
    await using network = await TestNetwork.create({ sideBySide: true });
    const machine = await network.add();
    await using server = await PostgresProcess.start();
    const hostname = network.gateway;
    await using advised = await PgBouncerProcess.start(server, { hostname, settings });
    await using usual = await PgBouncerProcess.start(server, { hostname });
    const code = `
      import { Link } from "${import.meta.resolve("../../runtime/store/postgres/link/link.ts")}";
      import { Server } from "${
      import.meta.resolve("../../runtime/store/postgres/link/server.ts")
    }";
      for (const url of Deno.args) {
        await new Link(new Server(url, {}, () => {})).run({ op: "test", text: "select", writes: false });
      }
      console.log("connected");
      await new Response(Deno.stdin.readable).text();`;
    await using node = runOn(machine, [Deno.execPath(), "eval", code, usual.url, advised.url]);
    assert.equal((await node.stdout.values().next()).done, false);
    const isOpen = async ({ port }: PgBouncerProcess) => {
      const args = ["-Htn", "state", "established", `sport = :${port} and dst ${machine.address}`];
      return (await new Deno.Command("ss", { args }).output()).stdout.length > 0;
    };
    await network.run(0, "ip address flush dev eth0");
    assert.ok(await isOpen(advised));
    await eventually(async () => !await isOpen(advised) || undefined, {
      what: `the end of the lost connection, with ${settings}`,
      everyMs: 1_000,
    });
    assert.ok(await isOpen(usual));
  },
);

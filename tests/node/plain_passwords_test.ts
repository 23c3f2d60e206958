/**
 * No password goes out without TLS unless the user says so. The servers listen on loopback, and `0.0.0.0` is a name for
 * them that doesn't count as this machine.
 */
import assert from "node:assert/strict";
import { pgBossEntries } from "../../cli/migrate/sources/pg_boss.ts";
import { Server } from "../../runtime/store/postgres/link/server.ts";
import { SmtpServer } from "../support/smtp_server.ts";
import { Workspace } from "../support/workspace.ts";

Deno.test("a relay without STARTTLS gets a password only with requireTls: false", async () => {
  await using smtp = SmtpServer.start();
  const mail = { type: "email", url: `smtp://me@127.0.0.1:${smtp.port}`, from: "a@b", to: ["c@d"] };
  const filed = { ...mail, passwordEnv: "ORRERY_P", allowPrivate: true };
  const channels = {
    filed,
    said: { ...filed, url: mail.url.replace("me@", "said@"), requireTls: false },
    anonymous: { ...mail, url: `smtp://127.0.0.1:${smtp.port}`, allowPrivate: true },
  };
  const config = { alerts: { channels }, webhooks: { allowPrivate: true } };
  await using workspace = await Workspace.create({ config });
  const { client } = await workspace.serve({ env: { ORRERY_P: "hunter2" } });
  const put = (json: object) => client.send("/alerts/channels/stored", { method: "PUT", json });
  const test = async (channel: string) =>
    JSON.stringify((await client.send("/alerts/test", { json: { channel } })).body);

  await put({ ...mail, url: mail.url.replace("me@", "stored@"), secret: "hunter2" });
  for (const channel of ["filed", "stored"]) {
    assert.match(await test(channel), /offers no STARTTLS.*requireTls to false/);
  }
  assert.equal(smtp.mails.length, 0);
  await put({ type: "email", requireTls: false });
  for (const channel of ["said", "stored", "anonymous"]) await test(channel);
  const logins = new Set(smtp.mails.map(({ login }) => login));
  assert.deepEqual(logins, new Set(["said:hunter2", "stored:hunter2", null]));
});

/** What a PostgreSQL without TLS has heard, which asks `connect` for its password in clear text, and the error. */
async function loginAt(connect: (port: number) => Promise<unknown>) {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  let heard = "";
  const serving = (async () => {
    for await (const connection of listener) {
      for await (const bytes of connection.readable) {
        heard += new TextDecoder().decode(bytes);
        if (bytes[0] !== 0) break;
        const asksForTls = bytes.length === 8;
        await connection.write(Uint8Array.from(asksForTls ? [78] : [82, 0, 0, 0, 8, 0, 0, 0, 3]));
      }
    }
  })();
  const error = await connect(listener.addr.port).catch(String);
  listener.close();
  await serving;
  return { isSent: heard.includes("hunter2"), error: String(error) };
}

for (
  const [who, connect] of Object.entries({
    "the store": (url: string) =>
      new Server(url, {}, () => {}).connect(new AbortController().signal),
    "the import from pg-boss": (url: string) =>
      pgBossEntries(new URL(url), { nowMs: 0, idPrefix: "" }).next(),
  })
) {
  Deno.test(`${who} gives PostgreSQL on another machine a plain password only with an sslmode`, async () => {
    const login = (host: string, query = "") =>
      loginAt((port) => connect(`postgres://me:hunter2@${host}:${port}/db${query}`));
    const { isSent, error } = await login("0.0.0.0");
    assert.equal(isSent, false);
    assert.match(error, /asks for the password in clear text.*sslmode=disable/);
    assert.equal((await login("0.0.0.0", "?sslmode=disable")).isSent, true);
    assert.equal((await login("127.0.0.1")).isSent, true);
  });
}

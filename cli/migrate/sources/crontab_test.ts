import assert from "node:assert/strict";
import { fc } from "../../../runtime/testing/fast_check.ts";
import { crontabEntries } from "./crontab.ts";

const OPTIONS = { idPrefix: "", timezone: "UTC", home: "/srv" };

/** Of each line: its rule, zone and command, or why it is skipped. */
function read(text: string, options = {}): string[] {
  return crontabEntries(text, { ...OPTIONS, ...options }).map((entry) => {
    if (entry.kind !== "schedule") return "why" in entry ? entry.why : entry.kind;
    const { argv } = entry.job.payload as { argv: string[] };
    return [entry.timing["cron"], entry.timing["timezone"], argv[2]!.split("\n")[1]].join("|");
  });
}

Deno.test("crontabEntries() reads any command back, however the line is spaced", async () => {
  const commands = fc.string().map((text) => `run ${text.replaceAll("\\", "")}.`);
  await fc.assert(
    fc.property(commands, fc.constantFrom(" ", "\t", " \t "), (command, gap) => {
      const line = ["", "5", "*/2", "*", "jan", "1-5", command.replaceAll("%", "\\%")].join(gap);
      assert.deepEqual(read(`# a\r\n${line}\r\n`), [`5 */2 * jan 1-5|UTC|${command}`]);
    }),
    { seed: 1 },
  );
});

Deno.test("crontabEntries() applies variables to the lines below them, and keeps passwords out", () => {
  const text = "@daily a\nCRON_TZ=Asia/Tokyo\nPGPASSWORD=hunter2\nDB=pg://a:hunter2@b\n@midnight b";
  assert.deepEqual(read(text), ["@daily|UTC|a", "@daily|Asia/Tokyo|b"]);
  const written = JSON.stringify(crontabEntries(text, OPTIONS));
  assert.ok(written.includes('{"secret":"PGPASSWORD"}') && !written.includes("hunter2"));
  const isCopied = (name: string) =>
    JSON.stringify(crontabEntries(`${name}=hunter2\n@daily a`, OPTIONS)).includes("hunter2");
  const names = ["SECRET_KEY_BASE", "API_TOKEN_PROD", "PASSWORD2", "TOKEN_FILE", "KEYBOARD"];
  assert.deepEqual(names.filter(isCopied), ["TOKEN_FILE", "KEYBOARD"]);
});

Deno.test("crontabEntries() guesses no user, zone, home or sixth field", () => {
  const system = "@daily root a\n@daily app b";
  assert.throws(() => read(system), /line 1 has a user/);
  assert.deepEqual(read(system, { user: "app" }), [
    "does not belong to the user app",
    "@daily|UTC|b",
  ]);
  assert.match(read("@daily a", { timezone: undefined })[0]!, /--timezone/);
  assert.match(read("@daily a", { home: undefined })[0]!, /--home/);
  assert.match(read("SHELL=/bin/tcsh\n@daily a")[0]!, /POSIX/);
  assert.match(read("0 0 3 * * MON-FRI a")[0]!, /more than five/);
  assert.throws(() => read("export A=1\n@daily a"), /line 1 is neither/);
});

Deno.test("crontabEntries() names --user where the first word may be a user", () => {
  const noted = (command: string, options = {}) =>
    /--user (\w+)/.exec(
      JSON.stringify(crontabEntries(`19 0 * * * ${command}`, { ...OPTIONS, ...options })),
    )?.[1];
  const users = ["monitor /opt/a.sh", "deploy cd /app && make", "pg\t[ -x a ] && a", "node npm t"];
  assert.deepEqual(users.map((line) => noted(line)), ["monitor", "deploy", "pg", "node"]);
  for (
    const line of [
      "php /srv/a.php",
      "python3.12 a.py",
      "node /srv/a.js",
      "/opt/a.sh b",
      "backup --all",
      "backup > /dev/null",
      "A=1 backup all",
    ]
  ) assert.equal(noted(line), undefined, line);
  assert.equal(noted("monitor check all", { user: "monitor" }), undefined);
});

Deno.test("crontabEntries() notes plurals, credentials and tokens in URLs or commands, and keeps out named variables", () => {
  const written = (text: string, ...secretNames: string[]) =>
    JSON.stringify(crontabEntries(text, { ...OPTIONS, secretNames }));
  for (
    const line of [
      "API_KEYS=hunter2",
      "AWS_CREDENTIALS=hunter2",
      "BASIC_AUTH=hunter2",
      "SLACK_WEBHOOK_URL=https://example.com/hunter2",
      "PING=https://example.com/?a=1&access_token=hunter2",
    ]
  ) {
    const [text, name] = [`${line}\n@daily a`, line.split("=")[0]!];
    assert.match(written(text), new RegExp(`add --secret-variable ${name},.*hunter2`));
    assert.doesNotMatch(written(text, name), /hunter2|--secret-variable/);
  }
  for (
    const line of [
      "GOOGLE_APPLICATION_CREDENTIALS=/srv/a.json",
      "SSH_AUTH_SOCK=/run/agent",
      "MAX_TOKENS=4000",
      "AUTHOR=ann",
    ]
  ) assert.doesNotMatch(written(`${line}\n@daily a`), /secret/, line);
  const isNoted = (command: string) => /seems to contain/.test(written(`@daily ${command}`));
  const risky = ["PGPASSWORD=a pg_dump", "dump --password=a", "curl https://a:b@example.com"];
  const harmless = ["PGPASSWORD=$A pg_dump", "sort --key=2 a", "dump --password-file=/a", "a b=c"];
  assert.deepEqual([...risky, ...harmless].filter(isNoted), risky);
});

Deno.test("crontabEntries() refuses a secret's name that no variable has", () => {
  for (const name of ["license", "LICENSE,OTHER", "LICENSE=hunter2"]) {
    assert.throws(
      () => crontabEntries("LICENSE=hunter2\n@daily a", { ...OPTIONS, secretNames: [name] }),
      /^(?!.*hunter2).*has no variable license.*--secret-variable/i,
    );
  }
});

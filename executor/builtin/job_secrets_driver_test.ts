import assert from "node:assert/strict";
import { JobSecrets, type SecretTarget } from "./job_secrets_driver.ts";
import type { NamedSecret, SecretRef } from "../../runtime/secrets/source.ts";

const API: SecretTarget = { kind: "host", origin: "https://api.example.com" };
const named = (name: string, more: Partial<SecretRef> = {}): SecretRef => ({
  secret: name,
  prefix: "",
  user: null,
  ...more,
});

function secretsOf(files: Readonly<Record<string, string | Error>>) {
  const secret: NamedSecret = {
    source: { kind: "file", path: "stripe" },
    namespaces: ["billing"],
    hosts: [API.kind === "host" ? API.origin : ""],
    commands: ["psql"],
  };
  return new JobSecrets({
    stripe: secret,
    unset: { ...secret, source: { kind: "env", name: "ORRERY_UNSET" }, namespaces: null },
  }, {
    env: () => undefined,
    readFile: (path) => {
      const text = files[path] ?? new Deno.errors.NotFound();
      return typeof text === "string" ? Promise.resolve(text) : Promise.reject(text);
    },
  });
}

Deno.test("a secret is read in the form that a header needs", async () => {
  const secrets = secretsOf({ stripe: "sk_live_1\n" }).of("billing.eu");
  assert.equal(await secrets.read(named("stripe", { prefix: "Bearer " }), API), "Bearer sk_live_1");
  const basic = await secrets.read(named("stripe", { user: "bot" }), API);
  assert.equal(basic, `Basic ${btoa("bot:sk_live_1")}`);
  const error = secrets.cleaned(new Error(`no: sk_live_1, ${basic}`)) as Error;
  assert.match(error.message, /^no: \[secret\], Basic \[secret\]=*$/);
  assert.doesNotMatch(error.stack ?? "", /sk_live_1/);
});

Deno.test("a refusal names its cause, and is retried only if that can help", async () => {
  const psql = { kind: "command", program: "psql" } as const;
  const there = { stripe: "sk_live_1" };
  const cases = [
    [there, "billing", named("strpe"), API, /^there is no secret strpe: correct the name/, false],
    [there, "billing", named("__proto__"), API, /^there is no secret __proto__/, false],
    [there, "mail", named("stripe"), API, /not available to jobs in the queue mail/, false],
    [
      there,
      "orrery.alerts",
      named("stripe"),
      API,
      /not available to jobs in the queue orrery/,
      false,
    ],
    [there, undefined, named("stripe"), API, /not available to jobs/, false],
    [
      there,
      "billing",
      named("stripe"),
      { ...API, origin: "http://api.example.com" },
      /hosts/,
      false,
    ],
    [
      there,
      "billing",
      named("stripe"),
      { ...psql, program: "sh" },
      /may not be sent to sh: .*comm/,
      false,
    ],
    [
      {},
      "billing",
      named("stripe"),
      API,
      /the file stripe cannot be read: it does not exist/,
      true,
    ],
    [{ stripe: "\n" }, "billing", named("stripe"), API, /the file stripe is empty/, true],
    [
      { stripe: new Error() },
      "billing",
      named("stripe"),
      API,
      /the file stripe cannot be read$/,
      false,
    ],
    [{ stripe: "short" }, "billing", named("stripe"), API, /fewer than 8 characters/, false],
    [there, "any", named("unset"), psql, /the variable ORRERY_UNSET is not set/, false],
  ] as const;
  for (const [files, queue, ref, target, message, retryable] of cases) {
    const refused = { name: "SecretRefusedError", message, retryable };
    await assert.rejects(secretsOf(files).of(queue).read(ref, target as SecretTarget), refused);
  }
});

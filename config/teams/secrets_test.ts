import assert from "node:assert/strict";
import { loadConfig } from "../load.ts";

function load(stripe: unknown) {
  const text = JSON.stringify({ secrets: { stripe } });
  return loadConfig({ args: [], env: {}, readFile: () => text });
}

Deno.test("a secret has a place, its jobs, and origins that it may be sent to", () => {
  const hosts = [
    "API.example.com",
    "api.example.com:8443",
    "http://10.0.0.7/",
    "https://[::1]:443",
  ];
  const outcome = load({ file: "/run/secrets/stripe", namespaces: ["billing"], hosts });
  if (outcome.kind !== "config") assert.fail(JSON.stringify(outcome));
  assert.deepEqual(outcome.config.secrets["stripe"], {
    source: { kind: "file", path: "/run/secrets/stripe" },
    namespaces: ["billing"],
    hosts: [
      "https://api.example.com",
      "https://api.example.com:8443",
      "http://10.0.0.7",
      "https://[::1]",
    ],
    commands: [],
  });
});

Deno.test("the jobs that may use a secret, and its origins, are required", () => {
  const whole = { env: "ORRERY_STRIPE", namespaces: null, hosts: ["api.example.com"] };
  assert.equal(load(whole).kind, "config");
  const wrong = [
    [
      { ...whole, namespaces: undefined },
      /namespaces: list the namespaces whose jobs may use the secret/,
    ],
    [{ ...whole, file: "x" }, /file: set exactly one of file and env/],
    [{ ...whole, env: undefined }, /file: set exactly one of file and env/],
    [{ ...whole, env: "HOME" }, /env: must be a variable that begins with ORRERY_/],
    [{ ...whole, hosts: [] }, /hosts: list the hosts or commands that may receive the secret/],
    ...["*.example.com", "api.example.com/v1", "user@api.example.com", "ftp://api", "a b", ""]
      .map((host) => [{ ...whole, hosts: [host] }, /hosts\[0\]: must be a host like/] as const),
    [{ ...whole, value: "sk_live_1" }, /value: unknown field/],
  ] as const;
  for (const [secret, message] of wrong) {
    const outcome = load(secret);
    if (outcome.kind !== "problems") assert.fail(JSON.stringify(secret));
    assert.match(outcome.problems.map((one) => `${one.path}: ${one.message}`).join("\n"), message);
  }
});

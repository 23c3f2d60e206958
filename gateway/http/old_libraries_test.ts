import assert from "node:assert/strict";
import { setup } from "../testing/setup.ts";

const body = { name: "mail" };

Deno.test("Orrery's libraries from before the previous release are refused, and told what to do", async () => {
  const { ask, jobs } = setup();
  const cases = [
    ["orrery-python/0.9.0", /^orrery-python\/0\.9\.0 is too old/],
    ["orrery-go/0.3.1", /^orrery-go\/0\.3\.1 is too old/],
    ["node", /^this TypeScript library is too old/],
  ] as const;
  for (const [agent, detail] of cases) {
    const headers = { "user-agent": agent };
    const answers = [
      await ask("POST /job", { body, headers }),
      await ask("GET /jobs", { headers }),
    ];
    for (const { status, json } of answers) {
      assert.deepEqual([status, json.type], [400, "urn:orrery:problem:old-library"]);
      assert.match(String(json.detail), detail);
      assert.match(
        String(json.detail),
        /Upgrade the library to 0\.10\.0 or later \(docs\/upgrades\.md\)/,
      );
    }
  }
  assert.equal(jobs.records.size, 0);
});

Deno.test("later libraries, development versions and other programs are served", async () => {
  const { ask } = setup();
  const agents = [
    "orrery-python/0.10.0",
    "orrery-python/0.11.0.dev1",
    "orrery-go/1.0.0",
    "orrery-go/0.0.0-dev",
    "orrery-go/(devel)",
    "orrery-ruby/0.2.0",
    "curl/8.5.0",
  ];
  const others = [{}, { "user-agent": "node", accept: "*/*" }];
  for (const headers of [...agents.map((one) => ({ "user-agent": one })), ...others]) {
    assert.equal((await ask("POST /job", { body, headers })).status, 202, JSON.stringify(headers));
  }
});

import assert from "node:assert/strict";
import { declaredPermissions } from "./declared_permissions.ts";

Deno.test("declaredPermissions() finds literal declarations in all common forms", () => {
  const cases: readonly (readonly [string, unknown])[] = [
    [`export default { permissions: { env: ["A", "B_*"], net: true } };`, {
      env: ["A", "B_*"],
      net: true,
    }],
    [`{"permissions": {"read": ['./a,b'], write: [\`/tmp\`], "run": false,}}`, {
      read: ["./a,b"],
      write: ["/tmp"],
      run: false,
    }],
    ["permissions: {\n  // for the mail\n  net: [\n    'smtp.example.com:587', // TLS\n  ],\n}", {
      net: ["smtp.example.com:587"],
    }],
    [`const u = "https://example.com"; x = { permissions: {} }`, {}],
  ];
  for (const [text, expected] of cases) assert.deepEqual(declaredPermissions(text), expected, text);
});

Deno.test("declaredPermissions() finds nothing in comments, nor in computed declarations", () => {
  for (
    const text of [
      "export default { run() {} };",
      "// permissions: { run: true }\nexport default {};",
      "/* permissions: { run: true } */",
      "permissions: { env: NAMES }",
      "permissions: { env: [name] }",
      "permissions: { env: [`${name}`] }",
      "permissions: { env: true, ...more }",
      "permissions: { everything: true }",
      "permissions: PERMISSIONS",
    ]
  ) assert.deepEqual(declaredPermissions(text), {}, text);
});

Deno.test("declaredPermissions() takes the first declaration that can be one of a handler", () => {
  const text =
    `role({ permissions: { admin: true } }); export default { permissions: { sys: true } }`;
  assert.deepEqual(declaredPermissions(text), { sys: true });
});

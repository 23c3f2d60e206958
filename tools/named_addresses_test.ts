/** The addresses of the manual that errors, warnings, help texts and the OpenAPI document name keep working. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { PREVIOUS_RELEASE } from "../runtime/version_order.ts";
import { COMMITS, hasRelease } from "../tests/support/previous_release.ts";
import { anchorsOf, readPages } from "./manual_links.ts";
import { addressesIn, namedAddresses } from "./named_addresses.ts";

const ROOT = fileURLToPath(new URL("..", import.meta.url));
const pages = readPages(ROOT);

function leadsNowhere(address: string): boolean {
  const [path = "", anchor] = address.split("#");
  const page = pages.get(path);
  return page === undefined || (anchor !== undefined && !anchorsOf(page).has(anchor));
}

Deno.test("an address is a page, with an anchor or a heading, outside of comments", () => {
  const lines = [
    '"see docs/upgrades.md, or (docs/tls.md#https)."',
    '"See Trial replay in docs/reference/steps.md."',
    " * The rules are in docs/flows.md.",
  ];
  assert.deepEqual(lines.flatMap(addressesIn), [
    "docs/upgrades.md",
    "docs/tls.md#https",
    "docs/reference/steps.md#trial-replay",
  ]);
  assert.deepEqual(
    ["docs/tls.md", "docs/tls.md#https", "docs/tls.md#gone", "gone.md"].filter(leadsNowhere),
    ["docs/tls.md#gone", "gone.md"],
  );
});

Deno.test("the manual has every address that today's messages name", {
  ignore: !existsSync(`${ROOT}.git`),
}, () => {
  assert.deepEqual(namedAddresses(ROOT).filter(leadsNowhere), []);
});

Deno.test("the manual has every address that the messages of the previous release name", {
  ignore: !await hasRelease(PREVIOUS_RELEASE),
}, () => {
  // 0.10.0 names this page only in a docstring of Python, which is no message.
  const named = namedAddresses(ROOT, COMMITS[PREVIOUS_RELEASE]).filter((address) =>
    !address.endsWith("/compatibility.md")
  );
  assert.deepEqual(named.filter(leadsNowhere), []);
});

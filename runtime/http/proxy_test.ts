import assert from "node:assert/strict";
import { bypassesProxy, ProxyError, proxyOf } from "./proxy.ts";

Deno.test("proxyOf() takes the variable of the target's protocol, then ALL_PROXY", () => {
  const env = {
    https_proxy: "a:1",
    HTTPS_PROXY: "b:2",
    HTTP_PROXY: "",
    ALL_PROXY: "https://u:p@c",
  };
  assert.equal(proxyOf("https:", env)?.url.href, "http://a:1/");
  assert.equal(proxyOf("http:", env)?.url.href, "https://c/");
  assert.equal(proxyOf("http:", env)?.authorization, `Basic ${btoa("u:p")}`);
  assert.equal(proxyOf("http:", { HTTPS_PROXY: "b:2" }), null);
});

Deno.test("proxyOf() refuses a wrong URL without quoting it (builtin.EP1)", () => {
  const urls = ["socks5://u:4711@p", "http://u:4711%@p", "http://u:4711/x@p", "http://u:4711@[p"];
  for (const url of urls) {
    assert.throws(
      () => proxyOf("http:", { HTTP_PROXY: url }),
      (error) => error instanceof ProxyError && !error.message.includes("4711"),
    );
  }
});

Deno.test("proxyOf() assumes no http:// for a password to another machine", () => {
  const read = (HTTPS_PROXY: string) => proxyOf("https:", { HTTPS_PROXY })?.url.protocol;
  assert.throws(() => read("u:4711@proxy:3128"), /HTTPS_PROXY must be an http:\/\/ or https:/);
  for (const url of ["http://u:4711@proxy", "u:4711@localhost:3128", "proxy:3128"]) {
    assert.equal(read(url), "http:");
  }
});

Deno.test("bypassesProxy() reads NO_PROXY's domains, addresses, blocks and ports", () => {
  const NO_PROXY = "Example.com, .corp.test *.lan,api.test:8443,10.0.0.0/8,::1,[fd00::2]:80,,x/y";
  const bypasses = (url: string) => bypassesProxy(new URL(url), { NO_PROXY });
  const direct = ["example.com", "a.example.com.", "corp.test", "a.lan", "api.test:8443"];
  for (const host of [...direct, "10.1.2.3", "[::1]", "[fd00::2]"]) {
    assert.ok(bypasses(`http://${host}`), host);
  }
  for (
    const host of ["badexample.com", "example.com.evil", "api.test", "11.0.0.1", "[fd00::2]:81"]
  ) {
    assert.ok(!bypasses(`http://${host}`), host);
  }
  assert.ok(bypassesProxy(new URL("http://a"), { no_proxy: "*" }));
  assert.ok(!bypassesProxy(new URL("http://a"), {}));
});

/**
 * The image's health check: exits with 0 if the node at `ORRERY_HTTP` answers `/healthz`, by HTTP or HTTPS. It doesn't
 * ask `/readyz`, because a restart doesn't help a node whose store is down.
 */
import http from "node:http";
import https from "node:https";

const address = (Deno.env.get("ORRERY_HTTP") || "127.0.0.1:8080")
  .replace(/^0\.0\.0\.0:/, "127.0.0.1:").replace("[::]", "[::1]");

for (const [scheme, { get }] of Object.entries({ http, https })) {
  const url = `${scheme}://${address}/healthz`;
  const outcome = await new Promise((resolve) => {
    // The certificate is for the node's public name.
    get(url, { rejectUnauthorized: false }, ({ statusCode }) => resolve(statusCode))
      .on("error", ({ message }) => resolve(message));
  });
  console.log(`${url}: ${outcome}`);
  if (outcome === 200) Deno.exit(0);
}
Deno.exit(1);

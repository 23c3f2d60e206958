/**
 * A TCP proxy that makes ports of this machine seem distant: `node delay_proxy.js ROUND_TRIP_MS`. Each request is a
 * port, and its answer the port that leads there.
 * @module
 */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import process from "node:process";
import { serveRequests } from "../../harness/process.ts";

const HOST = "127.0.0.1";
const oneWayMs = Number(process.argv[2]) / 2;

function forward(from: Socket, to: Socket): void {
  from.on("data", (data) => setTimeout(() => to.write(data), oneWayMs));
  from.on("close", () => setTimeout(() => to.end(), oneWayMs));
  from.on("error", () => {});
}

await serveRequests(async (port) => {
  const server = createServer({ noDelay: true }, (client) => {
    const target = connect({ port: Number(port), host: HOST, noDelay: true });
    forward(client, target);
    forward(target, client);
  });
  await once(server.listen(0, HOST), "listening");
  return (server.address() as AddressInfo).port;
});
process.exit();

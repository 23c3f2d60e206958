/**
 * The application of docs/streams.md, as it is printed there. Its arguments are its port and the node's address.
 * @module
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createClient } from "../../sdk/typescript/client.ts";
import { ManualExamples } from "../support/manual_examples.ts";

const [port, url] = Deno.args as [string, string];
const guide = new ManualExamples("streams.md");
const PAGE = `<!doctype html><p id="text"></p><p id="end"></p><script type="module">
const id = location.hash.slice(1);
const show = (text) => document.querySelector("#text").textContent = text;
const showEnd = (state) => document.querySelector("#end").textContent = state;
${guide.block("new EventSource(")}</script>`;

const { sendStream } = await guide.import<
  { sendStream(id: string, req: IncomingMessage, res: ServerResponse): Promise<void> }
>("function sendStream(", { scope: { client: createClient({ url }) } });
const server = createServer((req, res) => {
  const id = /^\/answers\/(.+)\/stream$/.exec(req.url!)?.[1];
  if (id === undefined) res.writeHead(200, { "content-type": "text/html" }).end(PAGE);
  else void sendStream(id, req, res);
});
await guide.import("closeAllConnections", { scope: { server } });
server.listen(Number(port), "127.0.0.1");

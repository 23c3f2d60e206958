/**
 * SlowCalls: a program that calls the three URLs of its arguments at once, and prints how each call has ended.
 * @module
 */
import { sendMail } from "../../actors/alert/delivery/smtp_driver.ts";
import { performExchange } from "../../runtime/http/http_request.ts";

const [http, https, smtp] = Deno.args.map((url) => new URL(url)) as [URL, URL, URL];
const rules = { allows: () => true, signal: AbortSignal.timeout(Number(Deno.env.get("WAIT_MS"))) };
const post = async (url: URL) => {
  const exchange = { url, method: "POST", headers: {}, body: "" };
  const ca = Deno.env.get("CA");
  return (await performExchange(exchange, { ...rules, ca, bodyBytesMax: 1 })).status;
};
const to = ["ops@example.com"];
const mail = {
  from: "orrery@example.com",
  to,
  subject: "",
  text: "",
  messageId: "<1@example.com>",
  headers: {},
};
const calls = [
  post(http),
  post(https),
  sendMail(mail, { ...rules, url: smtp, to, password: null, requireTls: false, ca: null }),
  fetch(http, { signal: rules.signal }).then(({ status }) => status),
];
console.log(JSON.stringify(await Promise.all(calls.map((call) => call.catch(String)))));

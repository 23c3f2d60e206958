/**
 * SpanExporter: sends spans to a collector in batches, by OTLP/HTTP.
 *
 * Invariant: telemetry.OE1. Nothing but `flush` waits for the collector. Spans that it doesn't take in time are
 * dropped, with one warning until it takes some again.
 * @module
 */
import type { Log } from "../log.ts";
import { SpanBatch, type SpanRecord } from "./encoding.ts";
import type { ExportSettings } from "./settings.ts";

const TIMEOUT_MS = 10_000;
const STATUS_LINE = "HTTP/1.1 200";

export class SpanExporter {
  readonly #batch: SpanBatch;
  readonly #requests = new Set<Promise<void>>();
  #queued = 0;
  #warned = false;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly settings: ExportSettings, private readonly log: Log) {
    this.#batch = new SpanBatch(settings.resource);
  }

  add(span: SpanRecord): void {
    const { queueSpans, batchSpans, delayMs } = this.settings;
    if (this.#queued >= queueSpans) return this.#warn(`${this.#queued} are waiting for it`);
    this.#batch.add(span);
    if (this.#batch.size >= batchSpans) this.#send();
    else this.#timer ??= setTimeout(() => this.#send(), delayMs);
  }

  /** Sends the remaining spans. Never rejects. */
  async flush(): Promise<void> {
    if (this.#batch.size > 0) this.#send();
    await Promise.all(this.#requests);
  }

  #send(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const { size } = this.#batch;
    this.#queued += size;
    const request = post(this.settings, this.#batch.take())
      .then(() => {
        if (this.#queued === size) this.#warned = false;
      }, (error: Error) => this.#warn(error.message))
      .finally(() => {
        this.#queued -= size;
        this.#requests.delete(request);
      });
    this.#requests.add(request);
  }

  #warn(why: string): void {
    if (this.#warned) return;
    this.#warned = true;
    const message = `spans are dropped: check the collector at ${this.settings.url.host} (${why})`;
    this.log("warn", message, { event: "traces.dropped" });
  }
}

/** On a bare connection, because Deno makes a span of every request of `fetch` and `node:http`. */
async function post({ url, headers }: ExportSettings, body: Uint8Array): Promise<void> {
  const fields = Object.entries({
    host: url.host,
    ...Object.fromEntries(headers),
    "content-type": "application/x-protobuf",
    "content-length": body.length,
    connection: "close",
  }).map(([name, value]) => `${name}: ${value}\r\n`);
  const head = new TextEncoder().encode(`POST ${url.pathname} HTTP/1.1\r\n${fields.join("")}\r\n`);
  const signal = AbortSignal.timeout(TIMEOUT_MS);
  const hostname = url.hostname.replace(/^\[|\]$/g, "");
  using connection = await Deno.connect({ hostname, port: Number(url.port || 80), signal });
  signal.onabort = () => connection.close();
  try {
    for (const part of [head, body]) {
      for (let at = 0; at < part.length;) at += await connection.write(part.subarray(at));
    }
    const status = await statusOf(connection);
    if (!status.startsWith("2")) throw new Error(`its answer has the status ${status}`);
  } catch (error) {
    throw signal.aborted ? new Error(`no answer in ${TIMEOUT_MS} ms`) : error;
  } finally {
    signal.onabort = null;
  }
}

async function statusOf(connection: Deno.Conn): Promise<string> {
  const answer = new Uint8Array(4_096);
  for (let at = 0; at < STATUS_LINE.length;) {
    at += await connection.read(answer.subarray(at)) ?? Infinity;
  }
  const status = /^HTTP\/1\.[01] (\d{3})/.exec(new TextDecoder().decode(answer))?.[1];
  if (status === undefined) throw new Error("it doesn't answer in HTTP/1.1");
  return status;
}

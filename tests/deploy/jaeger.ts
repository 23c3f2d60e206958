/**
 * Jaeger: the real one, version 2, with traces in memory, and its query API.
 * @module
 */
import { freePort } from "../../bench/harness/redis.ts";
import { eventually } from "../support/eventually.ts";

type Tags = readonly { readonly key: string; readonly value: unknown }[];

/** A span as Jaeger's page gets it; times are µs. */
export interface JaegerSpan {
  readonly spanID: string;
  readonly operationName: string;
  readonly references: readonly Readonly<Record<"refType" | "traceID" | "spanID", string>>[];
  readonly startTime: number;
  readonly duration: number;
  readonly tags: Tags;
  readonly processID: string;
}

/** A trace, likewise. */
export interface JaegerTrace {
  readonly traceID: string;
  readonly spans: readonly JaegerSpan[];
  readonly processes: Readonly<Record<string, { readonly tags: Tags }>>;
}

/** A running server. */
export class Jaeger implements AsyncDisposable {
  readonly url = `http://127.0.0.1:${freePort()}`;
  readonly #otlp = `127.0.0.1:${freePort()}`;
  readonly #child: Deno.ChildProcess;

  private constructor() {
    const config = {
      receivers: { otlp: { protocols: { http: { endpoint: this.#otlp } } } },
      exporters: { jaeger_storage_exporter: { trace_storage: "memory" } },
      extensions: {
        jaeger_storage: { backends: { memory: { memory: { max_traces: 100_000 } } } },
        jaeger_query: {
          storage: { traces: "memory" },
          http: { endpoint: new URL(this.url).host },
          grpc: { endpoint: "127.0.0.1:0" },
        },
      },
      service: {
        extensions: ["jaeger_storage", "jaeger_query"],
        pipelines: { traces: { receivers: ["otlp"], exporters: ["jaeger_storage_exporter"] } },
        telemetry: { metrics: { level: "none" }, logs: { level: "error" } },
      },
    };
    this.#child = new Deno.Command("jaeger", {
      args: ["--config", `yaml:${JSON.stringify(config)}`],
      // Otherwise it sends traces of its own to the default port.
      env: { OTEL_TRACES_SAMPLER: "always_off" },
    }).spawn();
  }

  /** Starts one, and waits until it takes spans. */
  static async start(): Promise<Jaeger> {
    const jaeger = new Jaeger();
    const ask = () =>
      fetch(`http://${jaeger.#otlp}`).then((answer) => answer.text(), () => undefined);
    await eventually(ask, { what: "Jaeger" });
    return jaeger;
  }

  /** The one variable that docs/traces.md sets. */
  env(): Record<string, string> {
    return {
      OTEL_EXPORTER_OTLP_ENDPOINT: `http://${this.#otlp}`,
    };
  }

  /** Waits for a trace with that many spans, by its id or by a search. */
  trace(which: string | Readonly<Record<string, string>>, spans: number): Promise<JaegerTrace> {
    const path = typeof which === "string"
      ? `/${which}`
      : `?service=orrery&${new URLSearchParams(which)}`;
    let last: { readonly data: readonly JaegerTrace[] | null };
    return eventually(async () => {
      last = await (await fetch(`${this.url}/api/traces${path}`)).json();
      return last.data?.find((trace) => trace.spans.length >= spans);
    }, { what: () => `${spans} spans at ${path}: ${JSON.stringify(last)}`, everyMs: 250 });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#child[Symbol.asyncDispose]();
  }
}

/** The value of a tag. */
export function tagOf(tagged: { readonly tags: Tags } | undefined, name: string): unknown {
  return tagged?.tags.find(({ key }) => key === name)?.value;
}

/** The spans from top to bottom, as the page orders them, each with a line such as `  process default ✗`. */
export function rowsOf({ spans }: JaegerTrace): (JaegerSpan & { readonly line: string })[] {
  const parentOf = ({ references }: JaegerSpan) =>
    spans.find(({ spanID }) =>
      references.some((to) => to.refType === "CHILD_OF" && to.spanID === spanID)
    );
  const below = (parent: JaegerSpan | undefined, indent: string): ReturnType<typeof rowsOf> =>
    spans.filter((span) => parentOf(span) === parent)
      .sort((one, other) => one.startTime - other.startTime)
      .flatMap((span) => [
        { ...span, line: `${indent}${span.operationName}${tagOf(span, "error") ? " ✗" : ""}` },
        ...below(span, `${indent}  `),
      ]);
  return below(undefined, "");
}

/**
 * SharedPort: a caller can't choose which process answers, so metrics and reloads of handlers cover all of them.
 * @module
 */
import type { Cluster } from "../../runtime/cluster/cluster_driver.ts";
import type { NodeService } from "../../services/jobs/service.ts";

const METRICS = "node/metrics";
const RELOAD = "node/reload";
/** A process that takes longer is left out of a scrape, ms: Prometheus waits 10 s for the whole. */
const METRICS_MS_MAX = 3_000;
/** How long another process may take to read the handlers, ms. */
const RELOAD_MS_MAX = 60_000;

/** `node`, answering also for the other nodes among `ids`. */
export function forSharedPort(
  node: NodeService,
  { ids, cluster }: { readonly ids: readonly string[]; readonly cluster: Cluster },
): NodeService {
  const { calls } = cluster;
  const { metrics } = node;
  const siblings = () =>
    cluster.members().slice(1).filter(({ name, state }) =>
      ids.includes(name) && state !== "dead" && state !== "left"
    );
  calls.serve(METRICS, async () => (await metrics?.())?.text ?? "");
  calls.serve(RELOAD, () => node.reloadHandlers().then(() => null));
  return {
    ...node,
    metrics: metrics && (async () => {
      const others = siblings().map(({ name, boot }) =>
        calls.ask(boot, METRICS, null, { deadlineMs: METRICS_MS_MAX })
          .then((text) => [[name, String(text)] as const], () => [])
      );
      const own = await metrics();
      const texts = new Map([[node.node, own.text], ...(await Promise.all(others)).flat()]);
      return { ...own, text: mergeMetrics(texts) };
    }),
    reloadHandlers: async () => {
      const others = siblings().map(({ boot }) =>
        calls.ask(boot, RELOAD, null, { deadlineMs: RELOAD_MS_MAX })
      );
      return (await Promise.all([node.reloadHandlers(), ...others]))[0];
    },
  };
}

/** One text for Prometheus from those of several nodes: each metric once, its samples with the label `process`. */
export function mergeMetrics(texts: ReadonlyMap<string, string>): string {
  const metrics = new Map<string, string[]>();
  for (const [id, text] of texts) {
    let lines: string[] = [];
    for (const line of text.split("\n")) {
      if (line.startsWith("# HELP ")) {
        lines = metrics.get(line) ?? [line];
        metrics.set(line, lines);
      } else if (line.startsWith("#")) {
        if (lines.length === 1) lines.push(line);
      } else if (line !== "") {
        lines.push(
          line.replace(/[{ ]/, (found) => `{process="${id}"${found === "{" ? "," : "} "}`),
        );
      }
    }
  }
  return `${[...metrics.values()].flat().join("\n")}\n`;
}

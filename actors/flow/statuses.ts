/**
 * Statuses: those of a flow's nodes while a transition changes them.
 *
 * Intuition: most transitions change one or two nodes of up to thousands. So the statuses stay the text that is stored,
 * and what has to look at all nodes reads one or two characters of it for each, some µs in all.
 * @module
 */
import type { Graph } from "./graph.ts";
import { admits, isSettled, isWaiting, type NodeStatus } from "./state.ts";

const UNSETTLED = ["w", "v", "o", "r"] as const;
const [W, V, O, R] = UNSETTLED.map((status) => status.charCodeAt(0));

/** One character for each node of `graph`. */
export class Statuses {
  #text: string;

  constructor(text: string, private readonly graph: Graph) {
    this.#text = text;
  }

  get text(): string {
    return this.#text;
  }

  at(node: number): NodeStatus {
    return this.#text[node] as NodeStatus;
  }

  set(node: number, status: NodeStatus): void {
    this.#text = this.#text.slice(0, node) + status + this.#text.slice(node + 1);
  }

  /** Gives every node the status that `change` makes of its own. */
  setAll(change: (status: NodeStatus) => NodeStatus): void {
    this.#text = ([...this.#text] as NodeStatus[]).map(change).join("");
  }

  has(...statuses: readonly NodeStatus[]): boolean {
    return statuses.some((status) => this.#text.includes(status));
  }

  get allSettled(): boolean {
    return !this.has(...UNSETTLED);
  }

  /** Nodes whose jobs are made and not known to have ended. */
  get openCount(): number {
    const text = this.#text;
    let count = 0;
    for (let node = 0; node < text.length; node++) if (text.charCodeAt(node) === O) count++;
    return count;
  }

  /** Skips the waiting children that the ends of these nodes forbid to run, then theirs, and so on. */
  skipBelow(nodes: readonly number[]): void {
    const parents = [...nodes];
    for (const parent of parents) {
      const end = this.at(parent);
      if (!isSettled(end)) continue;
      for (const { child, policy } of this.graph.childrenOf(parent)) {
        if (!isWaiting(this.at(child)) || admits(policy, end)) continue;
        this.set(child, "s");
        parents.push(child);
      }
    }
  }

  /** The nodes that wait or are being retried, and whose parents are all settled; parents before children. */
  ready(): number[] {
    const { order, lastParents } = this.graph;
    const text = this.#text;
    const ready: number[] = [];
    for (let at = 0; at < order.length; at++) {
      const node = order[at]!;
      const own = text.charCodeAt(node);
      if (own !== W && own !== V && own !== R) continue;
      const last = lastParents[node]!;
      if (last >= 0 && isUnsettled(text.charCodeAt(last))) continue;
      if (this.hasSettledParents(node)) ready.push(node);
    }
    return ready;
  }

  /** Tells whether all parents of `child` are settled, except perhaps `but`. The last ones tend to end last. */
  hasSettledParents(child: number, { but = -1 } = {}): boolean {
    return this.graph.edgesOf(child).findLast(({ parent }) =>
      parent !== but && isUnsettled(this.#text.charCodeAt(parent))
    ) === undefined;
  }
}

function isUnsettled(code: number): boolean {
  return code === W || code === V || code === O || code === R;
}

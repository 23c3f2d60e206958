/**
 * SentinelReports: which replicas the Sentinels could promote, by their answers to `SENTINEL REPLICAS`.
 *
 * Invariant: redis.RC5. While most Sentinels are silent, their last reports hold: this node and the primary may be cut
 * off, and the others may be promoting a replica.
 * @module
 */

/** A Sentinel promotes no replica that hasn't answered it for so long, ms. */
const SILENT_MS_MAX = 5_000;

/** The fields of one replica. */
type Replica = Readonly<Record<string, string | undefined>>;

export class SentinelReports {
  readonly #reports: (readonly Replica[])[];
  readonly #silent = new Set<number>();

  constructor(sentinels: number) {
    this.#reports = Array.from({ length: sentinels }, () => []);
  }

  /** `answer`: for each replica, names and values in turn. */
  heard(sentinel: number, answer: readonly (readonly string[])[]): void {
    this.#silent.delete(sentinel);
    this.#reports[sentinel] = answer.map((fields) =>
      Object.fromEntries(fields.flatMap((name, at) => at % 2 === 0 ? [[name, fields[at + 1]]] : []))
    );
  }

  missed(sentinel: number): void {
    this.#silent.add(sentinel);
  }

  /** The most replicas of one primary that a Sentinel could promote, or is promoting. Addresses are `HOST PORT`. */
  promotable(isThatPrimary: (address: string) => boolean): number {
    const counts = this.#valid().map((replicas) => {
      const found = replicas.filter((one) =>
        isThatPrimary(`${one["master-host"]} ${one["master-port"]}`) && isPromotable(one)
      );
      // A Sentinel may know a server under two addresses.
      return new Set(found.map(({ runid }) => runid)).size;
    });
    return Math.max(0, ...counts);
  }

  /** Tells whether that replica has priority 0, with which it is never promoted. */
  isBarred(address: string): boolean {
    const known = this.#valid().flat().filter(({ ip, port }) => `${ip} ${port}` === address);
    return known.length > 0 && known.every(hasNoPriority);
  }

  #valid(): readonly (readonly Replica[])[] {
    if (this.#silent.size > this.#reports.length / 2) return this.#reports; // (redis.RC5)
    return this.#reports.filter((_, at) => !this.#silent.has(at));
  }
}

function hasNoPriority(replica: Replica): boolean {
  return replica["slave-priority"] === "0";
}

/** A replica keeps its last link status when it is promoted. The old primary has none until it has copied the new one. */
function isPromotable(replica: Replica): boolean {
  const flags = replica.flags?.split(",") ?? [];
  return flags.includes("promoted") ||
    !flags.includes("s_down") && !flags.includes("disconnected") && !hasNoPriority(replica) &&
      replica["master-link-status"] === "ok" &&
      Number(replica["last-ok-ping-reply"]) <= SILENT_MS_MAX;
}

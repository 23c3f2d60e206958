/**
 * OwnershipReader: reads all fences and sessions, of which the server sends only what has changed (store.DC1).
 * @module
 */
import { DigestCache } from "../digest_cache_driver.ts";
import { SESSION_LISTED_MS } from "../fence_table.ts";
import type { Fence, Session } from "../port.ts";
import { fenceOf, type FenceRow } from "./codec.ts";
import type { Database } from "./database.ts";

type SessionRow = [
  node: Session["node"],
  boot: Session["boot"],
  leaseUntilMs: number,
  digest: string,
  contact: string | null,
];

/** The SQL for the digest of a text. Servers in FIPS mode refuse `md5`. */
function digestOf(text: string): string {
  return `substr(encode(sha256(convert_to(${text}, 'UTF8')), 'hex'), 1, 16)`;
}

export class OwnershipReader {
  readonly #fences = new DigestCache<readonly Fence[]>();
  readonly #contacts = new DigestCache<string>();

  constructor(private readonly database: Database) {}

  /** See `Store.fences`. */
  async fences(): Promise<readonly Fence[]> {
    const text = `select json_build_array(digest, case when digest <> all ($1) then fences end)
      from ${this.database.schema}.store_fences() fences, ${digestOf("fences::text")} digest`;
    const rows = await this.#fences.read(async (known) => {
      const [digest, fences] = await this.#read<[string, FenceRow[] | null]>("fences", text, [
        known,
      ]);
      return [{ digest, value: fences && fences.map(fenceOf) }];
    });
    return rows.flatMap(({ value }) => value);
  }

  /** See `Store.sessions`. */
  async sessions(): Promise<readonly Session[]> {
    const text = `select coalesce(json_agg(json_build_array(
        node, boot, "leaseUntilMs", digest, case when digest <> all ($1) then coalesce(contact, '') end
      )), '[]')
      from json_to_recordset(${this.database.schema}.store_sessions_with_contacts($2))
        as (node text, boot text, "leaseUntilMs" int8, contact text),
        ${digestOf("coalesce(contact, '')")} digest`;
    const rows = await this.#contacts.read(async (known) => {
      const found = await this.#read<SessionRow[]>("sessions", text, [known, SESSION_LISTED_MS]);
      return found.map(([node, boot, leaseUntilMs, digest, value]) => (
        { session: { node, boot, leaseUntilMs }, digest, value }
      ));
    });
    return rows.map(({ session, value: contact }) => contact ? { ...session, contact } : session);
  }

  #read<Result>(op: string, text: string, values: readonly unknown[]): Promise<Result> {
    return this.database.select("sessions", { op, text, values, writes: false });
  }
}

/**
 * JobIds: the ids that the client gives to jobs, so that a retry can't make a second one.
 *
 * Intuition: they are made like a node's own (runtime/ids.ts, runtime/store/id_runs.ts), and for the same reasons. They
 * begin with the time, so that the store appends to its indexes. Under load they come in runs that share a shard,
 * because each shard that a commit touches costs Redis more than two jobs do.
 *
 * Invariants: client.I1. Ids of one process sort in the order of their creation. client.I2. An id has 70 random bits, of
 * which a run takes 8. client.I3. Runs go round all shards, and the recent ids are in at least {@link RUNS_MIN} runs.
 * @module
 */

const DIGITS = "0123456789abcdefghjkmnpqrstvwxyz";
const UNITS = Array.from(DIGITS, (digit) => digit.charCodeAt(0));
const [TIME_CHARS, COUNTER_CHARS, RANDOM_CHARS] = [9, 3, 14];
const ID_CHARS = TIME_CHARS + COUNTER_CHARS + RANDOM_CHARS;
const FORM = new RegExp(`^[${DIGITS}]{${ID_CHARS}}$`);
/** The default number of shards. With another one, ids still spread over all of them, in runs that gain less. */
const SHARDS = 256;
const RUN_MAX = 32;
/** So many runs spread evenly enough over the nodes of a cluster. */
const RUNS_MIN = 64;
/** The time constant with which ids stop counting as recent, ms. */
const RECENT_MS = 1_000;

const units = new Array<number>(ID_CHARS).fill(0);
let [lastMs, counter] = [0, 0];
let [recent, shard, leftOfRun] = [0, -1, 0];

/** A new id. */
export function newJobId(): string {
  const nowMs = Date.now();
  if (nowMs > lastMs) tick(nowMs);
  else if (++counter === 32 ** COUNTER_CHARS) tick(lastMs + 1); // (client.I1)
  write(counter, TIME_CHARS, COUNTER_CHARS);
  // Fetching a few random bytes costs as much as fetching those of many ids.
  for (let at = TIME_CHARS + COUNTER_CHARS; at < ID_CHARS; at++) {
    units[at] = UNITS[randomByte() & 31]!;
  }
  const run = Math.min(RUN_MAX, Math.floor(++recent / RUNS_MIN)); // (client.I3)
  if (run >= 2) {
    if (leftOfRun === 0 || leftOfRun >= run) {
      shard = (shard === -1 ? randomByte() : shard + 1) % SHARDS;
      leftOfRun = run;
    }
    leftOfRun--;
    moveToShard();
  }
  return String.fromCharCode(...units);
}

/** Tells whether `text` has the form of these ids. */
export function isJobId(text: string): boolean {
  return FORM.test(text);
}

/** When such an id was made, as `Date.now()` of its process. */
export function timeOfJobId(id: string): number {
  return [...id.slice(0, TIME_CHARS)].reduce((ms, digit) => 32 * ms + DIGITS.indexOf(digit), 0);
}

function tick(nowMs: number): void {
  recent *= Math.exp((lastMs - nowMs) / RECENT_MS);
  [lastMs, counter] = [nowMs, 0];
  write(nowMs, 0, TIME_CHARS);
}

function write(value: number, from: number, chars: number): void {
  for (let at = from + chars - 1; at >= from; at--) {
    units[at] = UNITS[value % 32]!;
    value = Math.floor(value / 32);
  }
}

const pool = new Uint8Array(RANDOM_CHARS * 64);
let used = pool.length;

function randomByte(): number {
  if (used === pool.length) {
    crypto.getRandomValues(pool);
    used = 0;
  }
  return pool[used++]!;
}

/** Counts the last two characters up until the id is one of `shard`, by the hash of runtime/ids.ts (ids.I1). */
function moveToShard(): void {
  const stem = ID_CHARS - 2;
  let hash = 0x811c9dc5 | 0;
  for (let at = 0; at < stem; at++) hash = hashWith(hash, units[at]!);
  const from = 32 * UNITS.indexOf(units[stem]!) + UNITS.indexOf(units[stem + 1]!);
  for (let pair = from; pair < from + 32 * 32; pair++) {
    const first = UNITS[(pair >> 5) & 31]!;
    const second = UNITS[pair & 31]!;
    const whole = hashWith(hashWith(hash, first), second);
    const mixed = Math.imul(whole ^ (whole >>> 15), 0x2c1b3c6d);
    if (((mixed ^ (mixed >>> 13)) & (SHARDS - 1)) !== shard) continue;
    units[stem] = first;
    units[stem + 1] = second;
    return;
  }
}

function hashWith(hash: number, unit: number): number {
  return Math.imul(hash ^ unit, 0x01000193);
}

/** Tells whether this is the id of a collected list. No other job's id has that form (actors/job/collect/variant_driver.ts). */
export function isListId(id: string): boolean {
  return /^c[\w-]{43}@[^@/]+$/.test(id);
}

/**
 * Search: finds the pages for a few words, with the best passages of each.
 *
 * Intuition: MiniSearch scores each word by itself. A passage then wins if it has most of the words, has them side by
 * side, or has them in its heading. Guides come before the reference, and the reader's manual before the others.
 * @module
 */
import { type Index, MiniSearch } from "./deps.ts";
import { joinedTermsOf, synonymsOf, termsOf, wholeTermsOf } from "./terms.ts";

/** A section without its tables, or a row of a table. */
export interface Passage {
  /** "" for the beginning of a page. */
  readonly anchor: string;
  readonly heading: string;
  /** A row's first cell. */
  readonly name: string;
  /** The texts of the index's links to it. */
  readonly labels: string;
  readonly text: string;
  readonly code: string;
}

export interface SearchPage {
  readonly address: string;
  readonly title: string;
  readonly manual: string;
  readonly kind: "guide" | "reference" | "overview";
  /** The manuals whose indexes link to it. */
  readonly listedBy: readonly string[];
  readonly passages: readonly Passage[];
}

export interface SearchData {
  /** The further manual that the readers of one need. */
  readonly needs: Readonly<Record<string, string>>;
  readonly pages: readonly SearchPage[];
}

export interface Result {
  readonly page: SearchPage;
  /** The best first. */
  readonly passages: readonly Passage[];
  readonly score: number;
}

export interface Results {
  /** In the reader's manuals. */
  readonly own: readonly Result[];
  readonly elsewhere: readonly Result[];
  /** Whether the question is clearly about another manual's subject, such as Django. */
  readonly isBetterElsewhere: boolean;
  /** What matched, to be marked. */
  readonly terms: ReadonlySet<string>;
}

interface Entry {
  readonly page: SearchPage;
  readonly passage: Passage;
}

/** By the numbers of passages. */
type Scores = ReadonlyMap<number, number>;

const FIELDS = { heading: 2.5, labels: 3, title: 1, name: 1, text: 1, code: 0.4 };
const KINDS = { guide: 1, reference: 0.75, overview: 0.4 };
/** The weights of a synonym, and of a word that only begins like the last one of the question. */
const SYNONYM = 0.7, LONGER_WORD = 0.3;
/** The weights of the server's pages for the readers of another manual, by whether their index links there. */
const LISTED = 0.8, UNLISTED = 0.55;
/** Below 1, so that one word in many fields doesn't outweigh the other words. */
const DAMPING = 0.6;
/** Below 1, since a rare word may be the subject, as in "run jobs on Heroku", but is often incidental. */
const RARITY = 0.75;
/** What the question's words add if they stand side by side. */
const CLOSE_IN_HEADING = 0.7, CLOSE_IN_TEXT = 0.4;
/** What a page's best passages add to its score. */
const SHARES = [1, 0.25, 0.1];
/** A further passage of a page is shown if it has this part of the best one's score. */
const SHOWN_FROM = 0.5;
/** A word in the title of another manual's page is its subject if the reader's manuals have less than this part of its passages. */
const FOREIGN = 0.2;
/** So many passages are read again for the order of their words. */
const CANDIDATES_MAX = 300;

export class Search {
  readonly #needs: SearchData["needs"];
  readonly #entries: readonly Entry[];
  readonly #index: Index = new MiniSearch({ fields: Object.keys(FIELDS), tokenize: termsOf });

  constructor({ needs, pages }: SearchData) {
    this.#needs = needs;
    this.#entries = pages.flatMap((page) => page.passages.map((passage) => ({ page, passage })));
    this.#index.addAll(this.#entries.map(({ page, passage }, id) =>
      // Under its heading, each row of a table would match.
      passage.name === ""
        ? { ...passage, id, title: page.title, heading: passage.heading || page.title }
        : { ...passage, id, heading: "" }
    ));
  }

  find(question: string, manual: string): Results {
    const words = withoutAmounts([...new Set(wholeTermsOf(question))]);
    const terms = new Set<string>();
    const matches = words.map((word) =>
      this.#matchesOf(word, joinedTermsOf(word, question), word === words.at(-1), terms)
    );
    const needed = this.#needs[manual];
    const weightOf = ({ manual: its, listedBy }: SearchPage) =>
      its !== needed ? 1 : listedBy.includes(manual) ? LISTED : UNLISTED;
    const isOwn = ({ page }: Entry) => page.manual === manual || page.manual === needed;
    const found = [...scoresOf(matches, this.#entries.length)].map(([id, score]) => {
      const entry = this.#entries[id] as Entry;
      return { ...entry, score: score * KINDS[entry.page.kind] * weightOf(entry.page) };
    }).sort(byScore);
    const own = byPage(found.filter(isOwn), words);
    const elsewhere = byPage(found.filter((entry) => !isOwn(entry)), words);
    const isForeign = (ids: Scores) => {
      // The changelog speaks of every manual's subjects.
      const entries = [...ids.keys()].map((id) => this.#entries[id] as Entry)
        .filter(({ page }) => page.kind !== "overview");
      return entries.filter(isOwn).length < FOREIGN * entries.length;
    };
    const subjects = termsOf(
      `${elsewhere[0]?.page.manual ?? ""} ${elsewhere[0]?.page.title ?? ""}`,
    );
    const isBetterElsewhere =
      matches.some((ids, at) => subjects.includes(words[at] ?? "") && isForeign(ids)) &&
      (elsewhere[0]?.score ?? 0) > (own[0]?.score ?? 0);
    return { own, elsewhere, isBetterElsewhere, terms };
  }

  /** Also adds the terms that matched to `terms`. */
  #matchesOf(word: string, joined: readonly string[], isLast: boolean, terms: Set<string>): Scores {
    const scores = new Map<number, number>();
    const add = (term: string, weight: number, options: { prefix?: true; fuzzy?: number } = {}) => {
      const all = { ...options, boost: FIELDS, tokenize: (whole: string) => [whole] };
      for (const match of this.#index.search(term, all)) {
        scores.set(match.id, Math.max(scores.get(match.id) ?? 0, match.score * weight));
        for (const matched of match.terms) terms.add(matched);
      }
    };
    for (const term of [word, ...joined]) add(term, 1);
    for (const synonym of synonymsOf(word)) add(synonym, SYNONYM);
    if (scores.size === 0) add(word, 1, { prefix: true });
    else if (isLast && word.length > 3) add(word, LONGER_WORD, { prefix: true });
    if (scores.size === 0) add(word, 1, { fuzzy: 0.25 });
    return scores;
  }
}

/** A small number, as in "every 10 seconds", is the asker's example. A larger one may be a status or a port. */
function withoutAmounts(words: readonly string[]): readonly string[] {
  const others = words.filter((word) => !/^\d\d?$/.test(word));
  return others.length > 0 ? others : words;
}

/** Adds up the scores of each word. A word counts the more, the rarer it is among the passages. */
function scoresOf(matches: readonly Scores[], passages: number): Scores {
  const sums = new Map<number, number>();
  for (const scores of matches) {
    const rarity = Math.log(1 + passages / scores.size) ** RARITY;
    const best = Math.max(...scores.values());
    for (const [id, its] of scores) {
      sums.set(id, (sums.get(id) ?? 0) + rarity * (its / best) ** DAMPING);
    }
  }
  return sums;
}

function byScore(one: { score: number }, other: { score: number }): number {
  return other.score - one.score;
}

function byPage(found: readonly (Entry & { score: number })[], words: readonly string[]): Result[] {
  const best = found.slice(0, CANDIDATES_MAX)
    .map((entry) => ({ ...entry, score: entry.score * fitOf(entry, words) }))
    .sort(byScore);
  return [...Map.groupBy(best, ({ page }) => page)].map(([page, entries]) => ({
    page,
    passages: entries.slice(0, SHARES.length)
      .filter(({ score }) => score >= SHOWN_FROM * (entries[0]?.score ?? 0)).map(({ passage }) =>
        passage
      ),
    score: SHARES.reduce((sum, share, at) => sum + share * (entries[at]?.score ?? 0), 0),
  })).sort(byScore);
}

/** A factor for what single words don't show: whether the question is a row's name, a heading, or a phrase of the text. */
function fitOf({ page, passage }: Entry, words: readonly string[]): number {
  const { heading, labels, name, text } = passage;
  if (name === "") {
    return 1 + CLOSE_IN_HEADING * closeness(`${heading || page.title} ${labels}`, words) +
      CLOSE_IN_TEXT * closeness(text, words);
  }
  const isNamed = wholeTermsOf(name).join() === words.join();
  if (isNamed) return 1 + (CLOSE_IN_HEADING + CLOSE_IN_TEXT) * closeness(name, words);
  return 1 + CLOSE_IN_TEXT * closeness(`${name} ${text}`, words);
}

/** The share of the question's neighbouring words that have at most one word between them in `text`. */
function closeness(text: string, words: readonly string[]): number {
  const terms = wholeTermsOf(text);
  const places = words.map((word) =>
    terms.flatMap((term, at) => term === word || synonymsOf(word).includes(term) ? [at] : [])
  );
  const close = places.filter((own, at) =>
    own.some((one) => places[at + 1]?.some((other) => Math.abs(one - other) <= 2))
  );
  return close.length / Math.max(1, words.length - 1);
}

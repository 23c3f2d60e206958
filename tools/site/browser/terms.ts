/**
 * Terms: the words of a text or a question, in the form in which they are compared.
 * @module
 */
import { stem } from "./deps.ts";

/** Words, and names such as `concurrencyKey` and `concurrency_key`. */
export const WORD = /[\p{L}\p{N}]+(?:_+[\p{L}\p{N}]+)*/gu;

const FILLERS = new Set(
  ("a an and are as at be by ca can do does for from how i if in is it its me my of on or s should " +
    "specific t that the there this to way what when which with wo you your").split(" "),
);

/** A question with the first word also finds the others: what other systems' users say, and what the manual says. */
const SYNONYMS: ReadonlyMap<string, readonly string[]> = new Map(
  [
    "abandon stalled",
    "abort cancel",
    "activity step",
    "add submit",
    "aggregate collect",
    "argument payload",
    "auth authentication key",
    "authentication key",
    "backend store",
    "batch collect",
    "big size",
    "callback webhook",
    "cleanup kept retention purge",
    "clear empty purge",
    "compensation undo",
    "complete finish",
    "config configuration setting",
    "consumer worker",
    "cpu processor",
    "crash die",
    "create submit",
    "cron schedule",
    "customer tenant",
    "data payload",
    "dedupe duplicate unique",
    "deduplicate duplicate unique",
    "delay later",
    "disable pause off",
    "dlq dead",
    "done finish complete",
    "downgrade rollback",
    "drain empty",
    "edit change",
    "endpoint url",
    "enqueue submit",
    "env environment",
    "eta later delay",
    "exception error",
    "execute run",
    "fetch get read",
    "finish complete",
    "frozen stuck",
    "golang go",
    "hang stuck timeout",
    "instance node worker",
    "k8s kubernetes",
    "kill cancel",
    "large size",
    "lock concurrency",
    "login sign",
    "manually now",
    "max maximum limit",
    "modify change",
    "multiple several many twice",
    "mutex concurrency",
    "not without never",
    "orphan stalled",
    "parallel concurrency",
    "periodic schedule",
    "postgres postgresql",
    "postpone delay",
    "previous last earlier",
    "process run",
    "processor handler",
    "producer client",
    "push submit",
    "queued pending waiting",
    "ram memory",
    "recurring schedule",
    "remove delete",
    "repeatable schedule",
    "requeue retry postpone",
    "revoke cancel",
    "saga undo",
    "sequential order",
    "serial order",
    "shutdown stop",
    "snooze postpone",
    "ssl tls",
    "stalled stuck",
    "status state",
    "subtask child",
    "suspend pause",
    "task job",
    "terminate cancel",
    "throttle rate",
    "timezone zone",
    "trigger run start",
    "ttl expire",
    "twice duplicate once",
    "ui dashboard",
    "update change amend",
    "upsert put",
    "user tenant",
    "wipe empty purge delete",
  ].map((line) => line.split(" ").map(stem)).map(([first = "", ...others]) => [first, others]),
);

const known = new Map<string, readonly string[]>();

/** The stem of the whole word, and then those of its parts, if it is a name of several. */
export function termsOfWord(word: string): readonly string[] {
  let terms = known.get(word);
  if (terms === undefined) {
    const parts = word.split(/_+|(?<=\p{Ll})(?=\p{Lu}\p{Ll})/u);
    terms = [parts.join(""), ...parts.length > 1 ? parts : []].map((part) => part.toLowerCase())
      .filter((part) => !FILLERS.has(part)).map(stem);
    known.set(word, terms);
  }
  return terms;
}

export function termsOf(text: string): string[] {
  return wordsOf(text).flatMap(termsOfWord);
}

/** One term for each word that isn't a filler. */
export function wholeTermsOf(text: string): string[] {
  return wordsOf(text).flatMap((word) => termsOfWord(word).slice(0, 1));
}

/** What `term` makes with its neighbours in `text`, since "web hook" and "time out" are one word in the manual. */
export function joinedTermsOf(term: string, text: string): string[] {
  const words = wordsOf(text);
  return words.slice(1).map((word, at) => `${words[at]} ${word}`)
    .filter((pair) => wholeTermsOf(pair).includes(term))
    .flatMap((pair) => wholeTermsOf(pair.replace(" ", "").toLowerCase()));
}

export function synonymsOf(term: string): readonly string[] {
  return SYNONYMS.get(term) ?? [];
}

function wordsOf(text: string): string[] {
  return text.replaceAll(/n['’]t\b/g, " not").match(WORD) ?? [];
}

/**
 * Advice: the node words its messages for the API and the command line. Here they name the dashboard's controls.
 * @module
 */

/** @type {[words: RegExp, here: string][]} */
const WORDS = [
  [/with PUT \/calendar\/[^\s,]+/, "on the page Calendars"],
  [/; "orrery calendar events FILE" lists them/, ""],
  [/run: orrery queue \S+ --reset --dry-run/, "choose Reset on the page Queues"],
  [/run: orrery cooldown \S+ --for 0s/, "choose Resume on the page Pauses"],
  [/with orrery cooldown \S+ --for-key \S+ --for 0s/, "with Resume on the page Pauses"],
  [/with PUT \/tenant\/\{key\}: see \S+/, "on the page Tenants"],
  [/see orrery nodes/, "see the page Cluster"],
  [/see orrery workers/, "see the page Workers"],
  [/(?<=^must be a duration \()ms as a number, or text like/, "such as"],
];

/** @param {string} message of the node */
export function forPage(message) {
  return WORDS.reduce((text, [words, here]) => text.replace(words, here), message);
}

/**
 * Advice: the node words its messages for the API and the command line. Here they name the dashboard's controls.
 * @module
 */

/** @typedef {[words: RegExp, here: string][]} Wordings */

/** @type {Wordings} */
export const WORDS = [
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

/** The readers of files name options of the command line. @type {Wordings} */
export const IMPORT_WORDS = [
  [/^.*--name HANDLER.*/, 'Choose the handler of these jobs: no column is called "name".'],
  [/import the column as text with --text .*/, 'name the column under "Text columns"'],
  [/choose one with --sheet/, 'choose one under "Sheet"'],
  [/Leave such jobs out with --skip-started.*/, 'Choose what happens to it under "Exported jobs".'],
  [/--text/, '"Text columns"'],
  [/use --decimal point or --decimal comma/, 'choose the "Decimal mark"'],
  [/--decimal comma/, 'a comma as "Decimal mark"'],
  [/specify one, as in --timezone Europe\/Berlin/, 'choose one under "Time zone"'],
];

/** @param {string} message of the node */
export function forPage(message) {
  return reworded(message, WORDS);
}

/** @param {string} message about a file of jobs, or one of its rows */
export function forImport(message) {
  return reworded(forPage(message), IMPORT_WORDS);
}

/** @param {string} message @param {Wordings} wordings */
function reworded(message, wordings) {
  return wordings.reduce((text, [words, here]) => text.replace(words, here), message);
}

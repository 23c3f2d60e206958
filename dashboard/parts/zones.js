/**
 * Zones: the wall clocks of time zones, and their names.
 * @module
 */

const DAY_MS = 86_400_000;

/**
 * How far the zone's clocks are ahead of UTC at a whole second, ms. Throws for a zone that this browser doesn't know.
 * @param {string} timeZone
 * @returns {(ms: number) => number}
 */
export function offsetIn(timeZone) {
  const format = new Intl.DateTimeFormat("sv", {
    timeZone,
    dateStyle: "short",
    timeStyle: "medium",
  });
  return (ms) => Date.parse(`${format.format(ms).replace(" ", "T")}Z`) - ms;
}

/**
 * When the zone's clocks first show a time such as 2027-01-01T08:00; undefined if they skip it.
 * @param {string} time
 * @param {string} zone
 */
export function instantOf(time, zone) {
  const [offset, wallMs] = [offsetIn(zone), Date.parse(`${time}Z`)];
  const ms = [wallMs - DAY_MS, wallMs + DAY_MS].map((near) => wallMs - offset(near))
    .find((one) => one + offset(one) === wallMs);
  return ms === undefined ? undefined : new Date(ms).toISOString();
}

/**
 * What the zone's clocks show at a moment, to the second. One without an offset, or that they skip, stays as written.
 * @param {string} moment
 * @param {string} zone
 */
export function wallTime(moment, zone) {
  const [, written = moment, offset] = /^(.*?)(?:\.\d+)?(Z|[+-]\d\d:\d\d)?$/.exec(moment) ?? [];
  if (offset === undefined || !isZone(zone)) return written;
  if (offset !== "Z" && instantOf(written, zone) === undefined) return written;
  const ms = Date.parse(written + offset);
  return new Date(ms + offsetIn(zone)(ms)).toISOString().slice(0, 19);
}

/** @param {string} name */
function isZone(name) {
  try {
    return Boolean(offsetIn(name));
  } catch {
    return false;
  }
}

/**
 * The zone of a city; any other text as it is. Browsers list some cities only by former names, such as Calcutta.
 * @param {string} text
 */
export function zoneNamed(text) {
  const city = text.toLowerCase().replaceAll(" ", "_");
  const zones = Intl.supportedValuesOf("timeZone");
  const listed = zones.find((zone) => zone.toLowerCase().endsWith(`/${city}`));
  if (listed !== undefined || isZone(text)) return listed ?? text;
  const name = city.replaceAll(/(?<![a-z])[a-z]/g, (letter) => letter.toUpperCase());
  const regions = new Set(zones.map((zone) => zone.split("/")[0]));
  return [...regions].map((region) => `${region}/${name}`).find(isZone) ?? text;
}

/**
 * Chart: draws jobs a second as horizontal bars, in SVG.
 * @module
 */
import { short } from "./report.ts";

/** Its texts must have no markup. */
export interface Chart {
  readonly title: string;
  readonly programs: readonly string[];
  /** Each has a rate for each program; undefined: that one didn't run. */
  readonly cases: readonly { name: string; rates: readonly (number | undefined)[] }[];
}

/** Two blues for Orrery's sides, and then colours that differ from them for colour-blind readers too. */
const COLOURS = ["#0072b2", "#56b4e9", "#e69f00", "#999999", "#009e73", "#cc79a7"];
const WIDTH = 720;
/** Where the bars begin, and the length of the longest. */
const [LEFT, TOP, LENGTH] = [230, 44, 420];
const [BAR, GAP] = [15, 12];

export function drawChart({ title, programs, cases }: Chart): string {
  const highest = Math.max(...cases.flatMap(({ rates }) => rates.map((rate) => rate ?? 0)));
  const shapes = [`<text x="16" y="26" font-size="14" font-weight="bold">${title}</text>`];
  let y = TOP;
  for (const { name, rates } of cases) {
    shapes.push(`<text x="16" y="${y + 11}" font-weight="bold">${name}</text>`);
    for (const [at, rate] of rates.entries()) {
      if (rate === undefined) continue;
      const [width, fill] = [Math.round(LENGTH * rate / highest), COLOURS[at % COLOURS.length]];
      shapes.push(
        `<text x="${LEFT - 6}" y="${y + 11}" text-anchor="end">${programs[at]}</text>`,
        `<rect x="${LEFT}" y="${y}" width="${width}" height="${BAR - 2}" fill="${fill}"/>`,
        `<text x="${LEFT + width + 6}" y="${y + 11}">${short(rate)}</text>`,
      );
      y += BAR;
    }
    y += GAP;
  }
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${WIDTH}" height="${y}" viewBox="0 0 ${WIDTH} ${y}" font-family="sans-serif" font-size="12">`,
    `<title>${title}</title>`,
    '<rect width="100%" height="100%" fill="white"/>',
    ...shapes,
    "</svg>\n",
  ].join("\n");
}

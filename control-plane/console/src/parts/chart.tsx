// One hour as a line, drawn by hand: a library for this would weigh more than the rest of the console.
import { hourMs, shortNumber } from '../words/numbers';

const width = 360;
const height = 60;

export interface Line {
  title: string;
  unit: string;
  stepMs: number;
  // The last one is now; null: there was nothing to measure.
  values: (number | null)[];
  // What the full height means at least, so that noise near nothing does not look like a mountain.
  least: number;
}

// The parts of the line between gaps.
function partsOf({ values, stepMs }: Line, most: number): string[] {
  const stepWidth = width / Math.max(1, hourMs / stepMs - 1);
  const parts: string[][] = [[]];
  values.forEach((value, i) => {
    if (value === null) {
      parts.push([]);
      return;
    }
    const x = width - (values.length - 1 - i) * stepWidth;
    parts.at(-1)?.push(`${x.toFixed(1)},${(height - (value / most) * (height - 4) - 2).toFixed(1)}`);
  });
  // A single point would not be seen.
  return parts.filter((part) => part.length > 0).map((part) => [...part, part.at(-1)].join(' '));
}

export function Chart({ line }: { line: Line }) {
  const { title, unit, values, least } = line;
  const known = values.filter((value) => value !== null);
  const last = values.at(-1) ?? null;
  const most = Math.max(...known);
  const said = known.length === 0 ? 'no data yet' : `now ${last === null ? 'no data' : shortNumber(last)}, at most ${shortNumber(most)} ${unit}`;
  return (
    <figure>
      <figcaption>
        {title} <small>{said}</small>
      </figcaption>
      <svg viewBox={`0 0 ${width} ${height}`} role="img" aria-label={`${title}, the last hour: ${said}`} preserveAspectRatio="none">
        {partsOf(line, Math.max(least, most)).map((points) => (
          <polyline key={points} points={points} />
        ))}
      </svg>
    </figure>
  );
}

// A line chart with axes. A cursor, moved by mouse, touch or arrow keys, shows the values at one time.
// No library is used: one would be larger than the rest of the console.
import { useState } from 'preact/hooks';

import { localMinute, localTime } from '../words/numbers';
import { axisMax, timeAxis, type Unit } from '../words/units';

// Green is for hits and 2xx, and red for errors, as in the Grafana dashboards.
export type Colour = 'blue' | 'green' | 'red' | 'amber' | 'purple' | 'teal' | 'grey';

export interface Series {
  name: string;
  colour: Colour;
  // Oldest first; null where nothing was measured.
  values: (number | null)[];
}

export interface ChartProps {
  title: string;
  unit: Unit;
  // The interval between values, and the time of the last one.
  stepMs: number;
  untilMs: number;
  series: Series[];
  // Shown if no series has a value.
  empty?: string;
}

// Returns the SVG path of a series. Each segment begins with a line of length zero, which draws an isolated value as a dot.
function pathOf(values: Series['values'], x: (index: number) => number, y: (value: number) => number): string {
  const point = (value: number | null, i: number): string => {
    if (value === null) return '';
    const position = `${x(i).toFixed(2)} ${y(value).toFixed(2)}`;
    return (values[i - 1] ?? null) === null ? `M${position}h0` : `L${position}`;
  };
  return values.map(point).join('');
}

const formatted = (value: number | null | undefined, unit: Unit): string => (value === null || value === undefined ? 'no data' : unit.value(value));

function Values({ series, index, unit }: { series: Series[]; index: number; unit: Unit }) {
  return (
    <ul class="legend">
      {series.map(({ name, colour, values }) => (
        <li key={name}>
          <span class={`swatch ${colour}`} /> {name} <b>{formatted(values[index], unit)}</b>
        </li>
      ))}
    </ul>
  );
}

export function Chart({ title, unit, stepMs, untilMs, series, empty = 'No data yet' }: ChartProps) {
  // The cursor is a time and not an index, so that it stays on its value when new data arrives.
  const [cursorMs, setCursorMs] = useState<number | null>(null);
  const known = series.flatMap(({ values }) => values.filter((value) => value !== null));
  if (known.length === 0) {
    return (
      <figure class="chart">
        <figcaption>{title}</figcaption>
        <p class="empty note">{empty}</p>
      </figure>
    );
  }
  const last = Math.max(...series.map(({ values }) => values.length)) - 1;
  const top = axisMax(Math.max(unit.softMax, ...known));
  const { spanMs, ticks } = timeAxis(untilMs, last * stepMs);
  const timeOf = (index: number): number => untilMs - (last - index) * stepMs;
  const clamped = (index: number): number => Math.max(0, Math.min(last, index));
  // Positions are percentages of the plot, from its top left corner.
  const xOfTime = (ms: number): number => 100 - ((untilMs - ms) / spanMs) * 100;
  const x = (index: number): number => xOfTime(timeOf(index));
  const y = (value: number): number => 100 - (value / top) * 100;
  const index = cursorMs === null ? last : clamped(last - Math.round((untilMs - cursorMs) / stepMs));

  const followPointer = (event: PointerEvent) => {
    const { right, width } = (event.currentTarget as HTMLElement).getBoundingClientRect();
    setCursorMs(untilMs - ((right - event.clientX) / width) * spanMs);
  };
  const followKey = (event: KeyboardEvent) => {
    const moves: Record<string, number> = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1, PageDown: -10, PageUp: 10, Home: -last, End: last };
    const move = moves[event.key];
    if (event.key === 'Escape') setCursorMs(null);
    if (move === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    setCursorMs(timeOf(clamped(index + move)));
  };

  return (
    <figure class="chart">
      <figcaption>{title}</figcaption>
      <div class="y-axis" aria-hidden="true">
        {[top, top / 2, 0].map((value) => (
          <span key={value}>{value === 0 ? '0' : unit.tick(value)}</span>
        ))}
      </div>
      <div
        class="plot"
        role="slider"
        tabIndex={0}
        aria-label={`${title}, by time`}
        aria-valuemin={0}
        aria-valuemax={last}
        aria-valuenow={index}
        aria-valuetext={`${localTime(timeOf(index))}: ${series.map(({ name, values }) => `${name} ${formatted(values[index], unit)}`).join(', ')}`}
        onPointerDown={followPointer}
        onPointerMove={followPointer}
        // A finger leaves when it is lifted, which is when the values can be read.
        onPointerLeave={(event) => event.pointerType !== 'touch' && setCursorMs(null)}
        onPointerCancel={() => setCursorMs(null)}
        onFocus={() => setCursorMs((ms) => ms ?? untilMs)}
        onBlur={() => setCursorMs(null)}
        onKeyDown={followKey}
      >
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
          <path class="grid" d={`M0 0H100M0 50H100M0 100H100${ticks.map((ms) => `M${xOfTime(ms).toFixed(2)} 0V100`).join('')}`} />
          {series.map(({ name, colour, values }) => (
            <path key={name} class={`line ${colour}`} d={pathOf(values, x, y)} />
          ))}
          {cursorMs !== null && <path class="cursor" d={`M${x(index)} 0V100`} />}
          {series.map(({ name, colour, values }) => {
            const value = values[index] ?? null;
            return value !== null && <path key={`dot ${name}`} class={`line dot ${colour}`} d={`M${x(index)} ${y(value)}h0`} />;
          })}
        </svg>
        {cursorMs !== null && (
          <div class="tooltip" style={{ left: `${x(index)}%`, transform: `translateX(-${x(index)}%)` }}>
            {localTime(timeOf(index))}
            <Values series={series} index={index} unit={unit} />
          </div>
        )}
      </div>
      <div class="x-axis" aria-hidden="true">
        {ticks.map((ms) => (
          <span key={ms} style={{ left: `${xOfTime(ms)}%` }}>
            {localMinute(ms)}
          </span>
        ))}
      </div>
      <Values series={series} index={last} unit={unit} />
    </figure>
  );
}

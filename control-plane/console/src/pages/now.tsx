// What is wrong, where, since when; and what has changed before.
import { useState } from 'preact/hooks';

import { nodeNow } from '../node/connection';
import { useSites } from '../node/fleet';
import { useLog, whyNoLog } from '../node/log';
import { usePoll } from '../node/polls';
import type { Finding, History, Overview, Region } from '../node/types';
import { Command, signs, State, Time } from '../parts/basics';
import { Chart } from '../parts/chart';
import { EntryList } from '../parts/entry_list';
import { Runbook } from '../parts/runbook';
import { Table } from '../parts/table';
import { WorldMap } from '../parts/world_map';
import { linkTo } from '../route';
import { explain } from '../words/findings';
import { severity } from '../words/moods';
import { duration, hourMs, percent, plural, shortNumber } from '../words/numbers';
import { allEdges, allRequests, joinedEdges, moodOfRegion, stateOfRegion, whatUsersFeel } from '../words/regions';

const mostFindings = 5;

// "since 03:02:10"; or "since before 03:02:10", when the node could not see it begin.
function Since({ finding }: { finding: Finding }) {
  return (
    <>
      since {finding.before && 'before '}
      <Time ms={finding.since_ms} />
    </>
  );
}

function allIsWell({ node, regions, settled }: Overview): string {
  if (!settled) return `${node} has just started. The edges will report in a few seconds.`;
  const edges = allEdges(regions);
  if (edges === 0) return 'No edge has joined yet: see docs/operate/control-plane.md, “Add edges”.';
  const serving = `${plural(edges, 'edge')} in ${plural(regions.length, 'region')} answer ${shortNumber(allRequests(regions))} requests a second`;
  return `${serving}; ${whatUsersFeel(regions)}.`;
}

function Headline({ overview }: { overview: Overview }) {
  const worst = overview.findings[0];
  const mood = !worst ? (overview.settled ? 'good' : 'idle') : worst.urgent ? 'bad' : 'warn';
  return (
    <div class={`headline ${mood}`}>
      {/* Only what has changed for good is read out. */}
      <p class="unseen" role="status">
        {overview.found > 0 ? plural(overview.found, 'problem') : ''}
      </p>
      <h1>
        <span aria-hidden="true">{signs[mood]}</span>{' '}
        {worst ? (
          <>
            {explain(worst, overview).what} <Since finding={worst} />
          </>
        ) : overview.settled ? (
          'All is well'
        ) : (
          'Waiting for reports'
        )}
      </h1>
      <p>
        {worst
          ? `${overview.found > 1 ? `And ${plural(overview.found - 1, 'more problem')}. ` : ''}Across all regions: ${whatUsersFeel(overview.regions)}.`
          : allIsWell(overview)}
      </p>
    </div>
  );
}

function FindingItem({ finding, overview }: { finding: Finding; overview: Overview }) {
  const { what, why, look, run } = explain(finding, overview);
  return (
    <li>
      <strong>{what}</strong> <Since finding={finding} />
      <small> ({finding.before ? 'more than ' : ''}{duration(nodeNow() - finding.since_ms)})</small>
      <p>{why}</p>
      <p class="buttons">
        <a href={look} aria-label={`Details: ${what}`}>
          Details
        </a>
        <Command line={run} />
      </p>
      <Runbook name={finding.runbook} />
    </li>
  );
}

function Findings({ overview }: { overview: Overview }) {
  const shown = overview.findings.slice(0, mostFindings);
  if (shown.length === 0) return null;
  return (
    <section aria-labelledby="findings">
      <h2 id="findings">Problems, worst first</h2>
      <ol class="findings">
        {shown.map((finding) => (
          <FindingItem key={`${finding.kind} ${finding.subject}`} finding={finding} overview={overview} />
        ))}
      </ol>
      {overview.found > shown.length && <p class="note">{overview.found - shown.length} less severe problems are not shown.</p>}
    </section>
  );
}

function RegionRow({ region }: { region: Region }) {
  const errors = region.requests_per_s > 0 ? region.errors_per_s / region.requests_per_s : undefined;
  return (
    <tr>
      <th scope="row">
        <a href={linkTo('edge', null, new URLSearchParams({ region: region.region }))}>{region.region || '(none)'}</a>
      </th>
      <td>
        <State mood={moodOfRegion(region)}>{stateOfRegion(region)}</State>
      </td>
      <td class="n">
        {region.edges.up} of {joinedEdges(region)}
      </td>
      <td class="n">{shortNumber(region.requests_per_s)}</td>
      <td class="n">{percent(errors)}</td>
      <td class="n">{percent(region.hit_ratio)}</td>
      <td class="n">{percent(region.load)}</td>
      <td class="n">{region.lag ?? '–'}</td>
    </tr>
  );
}

const regionColumns = ['Region', 'State', { number: 'Edges up' }, { number: 'Requests/s' }, { number: 'Errors' }, { number: 'From cache' }, { number: 'Load' }, { number: 'Behind' }];

function Regions({ regions }: { regions: Region[] }) {
  const places = useSites().data?.regions ?? [];
  const worstFirst = [...regions].sort((a, b) => severity[moodOfRegion(b)] - severity[moodOfRegion(a)]);
  return (
    <section aria-labelledby="regions">
      <h2 id="regions">Regions</h2>
      <div class="beside">
        <Table label="Regions" columns={regionColumns}>
          {worstFirst.map((region) => (
            <RegionRow key={region.region} region={region} />
          ))}
        </Table>
        <WorldMap regions={regions} places={places} />
      </div>
    </section>
  );
}

function LastHour({ regions }: { regions: Region[] }) {
  const [region, setRegion] = useState('');
  const { data } = usePoll<History>(`/v1/history${region ? `?region=${encodeURIComponent(region)}` : ''}`, 10_000);
  const stepMs = data?.step_ms ?? hourMs;
  const requests = data?.requests_per_s ?? [];
  const heardMs = requests.length * stepMs;
  const hits = requests.map((each, i) => (each > 0 ? ((data?.hits_per_s[i] ?? 0) / each) * 100 : null));
  return (
    <section aria-labelledby="hour">
      <h2 id="hour">The last hour</h2>
      <p class="note">
        <label>
          Region{' '}
          <select value={region} onChange={(event) => setRegion(event.currentTarget.value)}>
            <option value="">all regions</option>
            {regions.map((each) => (
              <option key={each.region}>{each.region}</option>
            ))}
          </select>
        </label>
        {data && heardMs < hourMs && ` This node has data for the last ${duration(heardMs)}. For older data, use Prometheus.`}
      </p>
      <div class="charts">
        <Chart line={{ title: 'Requests', unit: 'a second', stepMs, values: requests, least: 1 }} />
        <Chart line={{ title: 'Errors', unit: 'a second', stepMs, values: data?.errors_per_s ?? [], least: 1 }} />
        <Chart line={{ title: 'Answered from the cache', unit: '%', stepMs, values: hits, least: 100 }} />
      </div>
    </section>
  );
}

export function Now({ overview }: { overview: Overview }) {
  const changes = useLog(overview.seq).filter((entry) => entry.time_ms > overview.now_ms - hourMs);
  return (
    <>
      <Headline overview={overview} />
      <Findings overview={overview} />
      <Regions regions={overview.regions} />
      <LastHour regions={overview.regions} />
      <section aria-labelledby="changed">
        <h2 id="changed">Changes in the last hour</h2>
        <EntryList entries={changes.slice(0, 10)} none={whyNoLog.value ? `The log cannot be read: ${whyNoLog.value}` : 'Nothing.'} />
        <p>
          <a href={linkTo('changes')}>All changes</a>
        </p>
      </section>
    </>
  );
}

// One site: what it serves, whose fault its errors are, and what was purged of it.
import { useSites } from '../node/fleet';
import { useLog } from '../node/log';
import { usePoll } from '../node/polls';
import type { Overview, SiteTraffic } from '../node/types';
import { Command } from '../parts/basics';
import { Chart, type Line } from '../parts/chart';
import { EntryList } from '../parts/entry_list';
import { linkTo } from '../route';
import { command, duration, hourMs } from '../words/numbers';

function linesOf(traffic: SiteTraffic): Line[] {
  const { step_ms: stepMs, requests_per_s: requests, hits_per_s: hits, from_cache: cache, from_origin: origin } = traffic;
  const rate = (title: string, values: number[]): Line => ({ title, unit: 'a second', stepMs, values, least: 1 });
  const time = (title: string, values: (number | null)[]): Line => ({ title, unit: 'ms', stepMs, values, least: 25 });
  return [
    rate('Requests', requests),
    { title: 'Answered from the cache', unit: '%', stepMs, values: requests.map((each, i) => (each > 0 ? ((hits[i] ?? 0) / each) * 100 : null)), least: 100 },
    rate('Origin errors', traffic.origin_errors_per_s),
    rate('Edge errors', traffic.edge_errors_per_s),
    rate('Client errors, such as 404', traffic.client_errors_per_s),
    time('First byte from the cache, 50 %', cache.p50_ms),
    time('First byte from the cache, 99 %', cache.p99_ms),
    time('First byte from origins, 50 %', origin.p50_ms),
    time('First byte from origins, 99 %', origin.p99_ms),
  ];
}

function Numbers({ name }: { name: string }) {
  const { data, problem } = usePoll<SiteTraffic>(`/v1/traffic/${encodeURIComponent(name)}`, 10_000);
  const heardMs = data ? data.requests_per_s.length * data.step_ms : 0;
  const isQuiet = data !== undefined && data.requests_per_s.every((rate) => rate === 0);
  return (
    <section aria-labelledby="hour">
      <h2 id="hour">The last hour</h2>
      {!data && <p>{problem ?? 'Loading …'}</p>}
      {data && heardMs < hourMs && <p class="note">This node has data for the last {duration(heardMs)}. For older data, use Prometheus.</p>}
      {isQuiet && heardMs > 0 && (
        <p>
          No edge has reported a request for this site. If the site has traffic, the edges count it together with other sites. To count it separately, set <code>own_metrics: true</code>.
        </p>
      )}
      {data && !isQuiet && (
        <div class="charts">
          {linesOf(data).map((line) => (
            <Chart key={line.title} line={line} />
          ))}
        </div>
      )}
    </section>
  );
}

const isAbout = (payload: Record<string, unknown>, name: string): boolean =>
  Array.isArray(payload['targets']) && payload['targets'].some((target: { site?: string; all?: boolean }) => target.site === name || target.all === true);

export function OneSite({ name, overview }: { name: string; overview: Overview }) {
  const { data, problem } = useSites();
  const purges = useLog(overview.seq).filter((entry) => entry.kind === 'purge' && isAbout(entry.payload, name));
  const site = data?.sites.find((each) => each.name === name);
  if (!site) return <p>{data ? `The configuration has no site ${name}.` : (problem ?? 'Loading …')}</p>;
  return (
    <>
      <p>
        <a href={linkTo('site')}>All sites</a>
      </p>
      <h1>{site.name}</h1>
      <dl class="facts">
        <dt>Hosts</dt>
        <dd>{site.hosts.join(', ')}</dd>
        <dt>Origins</dt>
        <dd>{site.origins.join(', ')}</dd>
      </dl>
      <p class="buttons">
        <a class="button" href={linkTo('purge', null, new URLSearchParams({ site: name }))}>
          Purge from this site
        </a>
        <Command line={command('logs', '--site', name)} />
      </p>
      <Numbers name={name} />
      <h2>Purges of this site</h2>
      <EntryList entries={purges} none="None among the newest entries of the log." />
    </>
  );
}

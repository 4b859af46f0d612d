// The certificates of one site's hosts.
import { ask } from '../node/ask';
import { nodeNow } from '../node/connection';
import { usePoll } from '../node/polls';
import type { Certificate, FleetProblem } from '../node/types';
import { State } from '../parts/basics';
import { Table } from '../parts/table';
import type { Mood } from '../words/moods';
import { duration, plural, utcTime } from '../words/numbers';
import { asSentence, keyOfProblem, moodOfProblem } from '../words/problems';

const maxPages = 20;
const maxRows = 20;

const moods: Record<Certificate['state'], Mood> = { valid: 'good', failing: 'warn', ending: 'warn', missing: 'bad' };

// Either name may be a wildcard.
const covers = (pattern: string, host: string): boolean => pattern === host || (pattern.startsWith('*') && host.endsWith(pattern.slice(1)));
const overlaps = (a: string, b: string): boolean => covers(a, b) || covers(b, a);

async function readCertificates(path: string): Promise<Certificate[]> {
  const all: Certificate[] = [];
  for (let after = '', pages = 0; pages < maxPages; ++pages) {
    const page = await ask<{ certificates: Certificate[]; next?: string }>(`${path}?limit=1000${after ? `&after=${encodeURIComponent(after)}` : ''}`);
    all.push(...page.certificates);
    if (page.next === undefined) break;
    after = page.next;
  }
  return all;
}

function expiry(untilMs: number | undefined): string {
  if (!untilMs) return '–';
  const leftMs = untilMs - nodeNow();
  return `${utcTime(untilMs).slice(0, 10)} (${leftMs > 0 ? `in ${duration(leftMs)}` : 'expired'})`;
}

function remarkOn({ ordering, error, renew_ms: renewMs }: Certificate): string {
  if (error) return asSentence(error);
  return ordering ? 'An order is in progress.' : `The next order is due in ${duration(renewMs - nodeNow())}.`;
}

export function SiteCertificates({ hosts, problems }: { hosts: string[]; problems: FleetProblem[] }) {
  const { data, problem } = usePoll<Certificate[]>('/v1/certificates', 60_000, readCertificates);
  // An outside check has seen what clients get, so its result takes precedence over the state of an order.
  const failed = problems.filter(({ kind }) => kind === 'no-certificate' || kind === 'certificate-untrusted');
  const ordered = (data ?? [])
    .filter(({ host }) => hosts.some((each) => overlaps(each, host)) && !failed.some(({ subject }) => subject === host))
    .sort((a, b) => Number(a.state === 'valid') - Number(b.state === 'valid'));
  return (
    <section aria-labelledby="certificates">
      <h2 id="certificates">Certificates</h2>
      {failed.length + ordered.length > 0 && (
        <Table label="Certificates" columns={['Host', 'State', 'Expires', 'Details']}>
          {failed.map((each) => (
            <tr key={keyOfProblem(each)}>
              <th scope="row">{each.subject}</th>
              <td>
                <State mood={moodOfProblem(each)}>rejected by a check</State>
              </td>
              <td>–</td>
              <td class="prose">{asSentence(each.cause || each.title)}</td>
            </tr>
          ))}
          {ordered.slice(0, maxRows).map((certificate) => (
            <tr key={certificate.host}>
              <th scope="row">{certificate.host}</th>
              <td>
                <State mood={moods[certificate.state]}>{certificate.state}</State>
              </td>
              <td>{expiry(certificate.until_ms)}</td>
              <td class="prose">{remarkOn(certificate)}</td>
            </tr>
          ))}
        </Table>
      )}
      {ordered.length > maxRows && (
        <p class="note">
          <code>meridian certificates</code> lists {plural(ordered.length - maxRows, 'more certificate')}.
        </p>
      )}
      {!data && <p class="note">{problem ? `The fleet's ACME certificates cannot be shown: ${problem}` : 'Loading …'}</p>}
      {data && failed.length + ordered.length === 0 && <p class="note">The fleet orders no ACME certificate for these hosts. Certificates from files are listed here only if a check rejects them.</p>}
    </section>
  );
}

// What to purge, and how far it has come: until the last edge.
import { useSites } from '../node/fleet';
import { useLog } from '../node/log';
import { may, whyNot } from '../node/session';
import type { Overview } from '../node/types';
import { EntryList } from '../parts/entry_list';
import { linkTo } from '../route';
import { PurgeForm } from './purge_form';
import { PurgeReceipt } from './receipt';

export function Purge({ overview, seq, of }: { overview: Overview; seq: number | null; of: string }) {
  const sites = useSites().data?.sites ?? [];
  const recent = useLog(overview.seq)
    .filter((entry) => entry.kind === 'purge')
    .slice(0, 20);
  return (
    <>
      <h1>Purge</h1>
      {seq !== null && <PurgeReceipt seq={seq} key={seq} />}
      {may('purger') ? (
        <PurgeForm key={of} of={of} sites={sites.map((site) => site.name)} onPurged={(made) => (location.hash = linkTo('purge', String(made)))} />
      ) : (
        <p class="card">{whyNot('purger')} You can view purges, but not start them.</p>
      )}
      <section aria-labelledby="recent">
        <h2 id="recent">Recent purges</h2>
        <EntryList entries={recent} none="None among the newest entries of the log." />
      </section>
    </>
  );
}

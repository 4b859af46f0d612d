// The fleet's configuration: how far the newest version is rolled out, what it changes, and the way back.
import { useState } from 'preact/hooks';

import { ask, askOnce } from '../node/ask';
import { refresh, usePoll } from '../node/polls';
import { may, whyNot } from '../node/session';
import type { Rollout, Version } from '../node/types';
import { Command, Problem, State, Time } from '../parts/basics';
import { Confirm, type Deed } from '../parts/confirm';
import type { Mood } from '../words/moods';
import { command, duration, plural } from '../words/numbers';
import { ChangesBackTo, ChangesSince } from './config_changes';

interface Versions {
  versions: Version[];
  before?: number;
}

const moods: Record<Rollout['state'], Mood> = { none: 'idle', 'rolling-out': 'warn', halted: 'bad', finished: 'good', 'rolled-back': 'idle' };

function rollbackTo(version: number, newest: number): Deed {
  return {
    title: `Roll back to version ${version}?`,
    meaning: (
      <>
        <p>All edges return to this version at once, without stages. The rollback makes these changes:</p>
        <ChangesBackTo version={version} />
      </>
    ),
    line: command('config', 'rollback', '--to', String(version)),
    button: 'Roll back',
    name: `version ${version}`,
    act: async () => {
      await askOnce('/v1/config/rollback', { method: 'POST', body: { to: version, message: 'from the console' }, headers: { 'If-Match': `"${newest}"` } });
      refresh();
    },
  };
}

const stepOf = (step: 'halt' | 'resume'): Deed => ({
  title: step === 'halt' ? 'Halt the roll-out?' : 'Resume the roll-out?',
  meaning: <p>{step === 'halt' ? 'Edges that have the new version keep it. No more edges get it.' : 'The next stages follow as planned.'}</p>,
  line: command('config', step),
  button: step === 'halt' ? 'Halt' : 'Resume',
  act: async () => {
    await ask(`/v1/rollout/${step}`, { method: 'POST' });
    refresh();
  },
});

function Stages({ rollout }: { rollout: Rollout }) {
  const { stages = [], stage = 0, progress } = rollout;
  if (stages.length === 0 || !progress) return null;
  return (
    <>
      <ol class="stages">
        {stages.map((each, i) => (
          <li key={i} aria-current={i === stage ? 'step' : undefined}>
            {each.stage}
            {each.wait_ms > 0 && `, then wait ${duration(each.wait_ms)}`}
          </li>
        ))}
      </ol>
      <p>
        <progress max={progress.edges} value={progress.running} aria-label="Edges that run the version" /> {progress.running} of {plural(progress.edges, 'edge')} run this version so far
        {progress.waiting_for.length > 0 && `; waiting for ${progress.waiting_for.slice(0, 5).join(', ')}`}
      </p>
    </>
  );
}

export function Configuration() {
  const rollout = usePoll<Rollout>('/v1/rollout').data;
  const versions = usePoll<Versions>('/v1/config/versions', 5000).data;
  const [deed, setDeed] = useState<Deed | null>(null);
  if (!rollout || !versions) return <p>Loading …</p>;
  const newest = versions.versions.at(-1);
  if (!newest) return <p>The fleet has no configuration yet: `meridian config apply FILE` creates the first version.</p>;
  const isMoving = rollout.state === 'rolling-out' || rollout.state === 'halted';
  const refused = rollout.edges.filter((edge) => edge.refused);
  const older = versions.versions.slice(0, -1).reverse().filter((version) => version.has_document);
  const previous = older[0];
  return (
    <section class="card" aria-labelledby="configuration">
      <h2 id="configuration">Configuration {newest.version}</h2>
      <p role="status">
        <State mood={moods[rollout.state]}>{rollout.state}</State> {rollout.why} by {newest.author}, <Time ms={newest.time_ms} />
        {newest.message && `: ${newest.message}`}
      </p>
      {isMoving && <Stages rollout={rollout} />}
      {refused.length > 0 && (
        <Problem>
          {plural(refused.length, 'edge')} refused a version. {refused[0]?.name}: {refused[0]?.refused?.why}
        </Problem>
      )}
      {previous && <ChangesSince key={newest.version} version={previous.version} />}
      <p class="buttons">
        {isMoving && (
          <button type="button" disabled={!may('operator')} onClick={() => setDeed(stepOf(rollout.state === 'halted' ? 'resume' : 'halt'))}>
            {rollout.state === 'halted' ? 'Resume' : 'Halt'} …
          </button>
        )}
        {versions.before !== undefined && (
          <button type="button" disabled={!may('operator')} onClick={() => setDeed(rollbackTo(versions.before as number, newest.version))}>
            Roll back to {versions.before} …
          </button>
        )}
        <Command line={command('config', 'status')} />
      </p>
      {!may('operator') && <p class="note">{whyNot('operator')}</p>}
      {older.length > 0 && (
        <details>
          <summary>{plural(older.length, 'older version')}</summary>
          <ul class="versions">
            {older.slice(0, 50).map((version) => (
              <li key={version.version}>
                <strong>{version.version}</strong> <Time ms={version.time_ms} /> by {version.author}
                {version.restores ? `, rollback to ${version.restores}` : ''} {version.message && `“${version.message}”`} ({version.outcome}){' '}
                <button type="button" class="quiet" disabled={!may('operator')} onClick={() => setDeed(rollbackTo(version.version, newest.version))}>
                  Restore version {version.version} …
                </button>
              </li>
            ))}
          </ul>
        </details>
      )}
      {deed && <Confirm deed={deed} onClose={() => setDeed(null)} />}
    </section>
  );
}

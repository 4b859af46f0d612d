// How the newest version of the configuration differs from an older one. The API compares documents by what they mean, not by
// their lines; that is work for the node, so it is asked only when somebody looks.
import { useEffect, useState } from 'preact/hooks';

import { ask, sentenceOf } from '../node/ask';
import { Problem } from '../parts/basics';

interface Change {
  part: string;
  name: string;
  change: 'added' | 'removed' | 'changed';
  keys: { key: string; before: string; after: string }[];
}

const mostShown = 30;

async function readChangesBackTo(version: number): Promise<Change[]> {
  const { document } = await ask<{ document: string }>(`/v1/config/versions/${version}`);
  const plan = await ask<{ changes: Change[] }>('/v1/config/plan', { method: 'POST', body: { document } });
  return plan.changes;
}

const opposite = { added: 'removed', removed: 'added', changed: 'changed' } as const;

const reversed = ({ part, name, change, keys }: Change): Change => ({
  part,
  name,
  change: opposite[change],
  keys: keys.map(({ key, before, after }) => ({ key, before: after, after: before })),
});

function ChangeList({ changes }: { changes: Change[] }) {
  if (changes.length === 0) return <p>No changes: the documents are equivalent.</p>;
  return (
    <ul class="diff">
      {changes.slice(0, mostShown).map(({ part, name, change, keys }) => (
        <li key={`${part} ${name}`}>
          {part} {name} <em>{change}</em>
          {keys.slice(0, mostShown).map(({ key, before, after }) => (
            <div key={key}>
              <code>{key}</code>: {before && <del>{before}</del>} {after && <ins>{after}</ins>}
            </div>
          ))}
        </li>
      ))}
      {changes.length > mostShown && <li>and {changes.length - mostShown} more</li>}
    </ul>
  );
}

// What a rollback to an older version would change; `isForward`: what has been changed since.
export function ChangesBackTo({ version, isForward = false }: { version: number; isForward?: boolean }) {
  const [changes, setChanges] = useState<Change[]>();
  const [problem, setProblem] = useState('');
  useEffect(() => {
    readChangesBackTo(version).then(setChanges, (error: unknown) => setProblem(sentenceOf(error)));
  }, [version]);
  if (problem) return <Problem>{problem}</Problem>;
  if (!changes) return <p>Comparing …</p>;
  return <ChangeList changes={isForward ? changes.map(reversed) : changes} />;
}

export function ChangesSince({ version }: { version: number }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <details onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>Changes since version {version}</summary>
      {isOpen && <ChangesBackTo version={version} isForward />}
    </details>
  );
}

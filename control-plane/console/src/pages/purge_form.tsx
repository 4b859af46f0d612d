// What to purge. What that means stands below it, before anything is sent.
import { useState } from 'preact/hooks';

import { askOnce, sentenceOf } from '../node/ask';
import { who } from '../node/session';
import { Command, Problem } from '../parts/basics';
import { Confirm, type Deed } from '../parts/confirm';
import { isLarge, lineFor, meaningOf, mistakeIn, scopes, targetsOf, type Scope, type Wish } from '../words/purge_wish';

interface ChoicesProps<Value extends string> {
  legend: string;
  labels: Record<Value, string>;
  chosen: Value;
  onChoose: (value: Value) => void;
}

function Choices<Value extends string>({ legend, labels, chosen, onChoose }: ChoicesProps<Value>) {
  return (
    <fieldset class="choices">
      <legend>{legend}</legend>
      {(Object.keys(labels) as Value[]).map((value) => (
        <label key={value}>
          <input type="radio" name={legend} checked={chosen === value} onChange={() => onChoose(value)} /> {labels[value]}
        </label>
      ))}
    </fieldset>
  );
}

// The sites that the token may purge; null: any.
const ownSites = (): string[] | null => (who.value?.sites.length ? who.value.sites : null);

function SiteField({ label, site, known, onSite }: { label: string; site: string; known: string[]; onSite: (site: string) => void }) {
  const allowed = ownSites();
  const isUnknown = site !== '' && known.length > 0 && !known.includes(site);
  return (
    <>
      <label>
        {label}
        {allowed ? (
          <select value={site} onChange={(event) => onSite(event.currentTarget.value)}>
            {allowed.map((each) => (
              <option key={each}>{each}</option>
            ))}
          </select>
        ) : (
          <input value={site} list="sites" autocomplete="off" spellcheck={false} onInput={(event) => onSite(event.currentTarget.value)} />
        )}
      </label>
      <datalist id="sites">
        {known.map((each) => (
          <option key={each} value={each} />
        ))}
      </datalist>
      {isUnknown && <p class="note">The fleet's configuration has no site of this name.</p>}
    </>
  );
}

function labelsFor(allowed: string[] | null): Partial<Record<Scope, string>> {
  const labels = Object.entries(scopes).map(([scope, { label }]) => [scope, label]);
  return Object.fromEntries(allowed ? labels.filter(([scope]) => scope !== 'all') : labels);
}

export function PurgeForm({ sites, of, onPurged }: { sites: string[]; of: string; onPurged: (seq: number) => void }) {
  const [wish, setWish] = useState<Wish>({ scope: 'url', lines: [], site: of || (ownSites()?.[0] ?? ''), soft: false });
  const [text, setText] = useState('');
  const [problem, setProblem] = useState('');
  const [deed, setDeed] = useState<Deed | null>(null);
  const [busy, setBusy] = useState(false);
  const { scope, site, soft } = wish;
  const change = (changed: Partial<Wish>) => setWish((was) => ({ ...was, ...changed }));
  const writeLines = (lines: string) => {
    setText(lines);
    change({ lines: lines.split('\n').map((line) => line.trim()).filter(Boolean) });
  };
  const mistake = mistakeIn(wish);

  const send = async () => {
    const receipt = await askOnce<{ seq: number }>('/v1/purges', { method: 'POST', body: { mode: soft ? 'soft' : 'hard', targets: targetsOf(wish) } });
    onPurged(receipt.seq);
  };
  const sendAtOnce = async () => {
    setBusy(true);
    try {
      await send();
      writeLines('');
    } catch (error) {
      setProblem(sentenceOf(error));
    }
    setBusy(false);
  };
  const submit = (event: Event) => {
    event.preventDefault();
    setProblem(mistake);
    if (mistake) return;
    if (!isLarge(scope)) {
      void sendAtOnce();
      return;
    }
    const what = scope === 'all' ? 'everything' : `site ${site}`;
    setDeed({ title: `Purge ${what}?`, meaning: <p>{meaningOf(wish)}</p>, line: lineFor(wish), button: 'Purge', name: scope === 'all' ? what : site, act: send });
  };

  return (
    <form class="card" onSubmit={submit}>
      <Choices legend="Scope" labels={labelsFor(ownSites()) as Record<Scope, string>} chosen={scope} onChoose={(chosen) => change({ scope: chosen })} />
      {!isLarge(scope) && (
        <label>
          {scopes[scope].label}
          <textarea rows={3} value={text} placeholder={scopes[scope].example} spellcheck={false} aria-describedby="hint" onInput={(event) => writeLines(event.currentTarget.value)} />
        </label>
      )}
      <p class="note" id="hint">
        {scopes[scope].hint}
      </p>
      {scope !== 'all' && <SiteField label={scope === 'site' ? 'Site' : 'Limit to this site (optional)'} site={site} known={sites} onSite={(name) => change({ site: name })} />}
      <Choices legend="Mode" labels={{ hard: 'Remove', soft: 'Mark stale' }} chosen={soft ? 'soft' : 'hard'} onChoose={(how) => change({ soft: how === 'soft' })} />
      {!mistake && (
        <>
          <p>{meaningOf(wish)}</p>
          <Command line={lineFor(wish)} />
        </>
      )}
      {problem && <Problem>{problem}</Problem>}
      <p class="buttons">
        <button type="submit" class="primary" disabled={busy}>
          Purge
        </button>
      </p>
      {deed && <Confirm deed={deed} onClose={() => setDeed(null)} />}
    </form>
  );
}

// How far one purge has come, region by region, until the last edge has applied it.
import { useEffect, useState } from 'preact/hooks';

import { ask, sentenceOf } from '../node/ask';
import type { Entry, Receipt } from '../node/types';
import { Command, Problem, State, Time } from '../parts/basics';
import { targetText } from '../words/entries';
import { command, duration, plural, some } from '../words/numbers';

const firstPauseMs = 250;
const longestPauseMs = 3000;

// Asks ever less often, until nothing can change any more.
function useReceipt(seq: number): { receipt: Receipt | undefined; problem: string } {
  const [receipt, setReceipt] = useState<Receipt>();
  const [problem, setProblem] = useState('');
  useEffect(() => {
    let timer = 0;
    let isOver = false;
    const look = async (pauseMs: number) => {
      let isComplete = false;
      try {
        const found = await ask<Receipt>(`/v1/purges/${seq}`);
        if (isOver) return;
        isComplete = found.complete;
        setReceipt(found);
        setProblem('');
      } catch (error) {
        if (!isOver) setProblem(sentenceOf(error));
      }
      if (!isOver && !isComplete) timer = setTimeout(() => void look(Math.min(longestPauseMs, pauseMs * 1.5)), pauseMs);
    };
    void look(firstPauseMs);
    return () => {
      isOver = true;
      clearTimeout(timer);
    };
  }, [seq]);
  return { receipt, problem };
}

function useEntry(seq: number): Entry | undefined {
  const [entry, setEntry] = useState<Entry>();
  useEffect(() => {
    ask<{ entries: Entry[] }>(`/v1/log?after=${seq - 1}&limit=1`).then(
      (page) => setEntry(page.entries[0]),
      () => setEntry(undefined), // compacted: the receipt says enough
    );
  }, [seq]);
  return entry;
}

interface Sum {
  region: string;
  all: number;
  applied: number;
  waits: string[];
}

function byRegion(receipt: Receipt): Sum[] {
  const sums = new Map<string, Sum>();
  for (const { edge, region, state } of receipt.edges) {
    const sum = sums.get(region) ?? { region, all: 0, applied: 0, waits: [] };
    sum.all += 1;
    if (state === 'applied') sum.applied += 1;
    else sum.waits.push(state === 'unreachable' ? `${edge} (unreachable)` : edge);
    sums.set(region, sum);
  }
  return [...sums.values()];
}

function verifyLine(entry: Entry | undefined): string | undefined {
  const targets = entry?.kind === 'purge' ? (entry.payload['targets'] as { url?: string }[]) : [];
  const urls = targets.flatMap((target) => (target.url ? ['--url', target.url] : []));
  return urls.length > 0 ? command('purge', ...urls.slice(0, 10), entry?.payload['mode'] === 'soft' && '--soft', '--verify') : undefined;
}

export function PurgeReceipt({ seq }: { seq: number }) {
  const { receipt, problem } = useReceipt(seq);
  const entry = useEntry(seq);
  if (!receipt) return problem ? <Problem>{problem}</Problem> : <p class="card">Looking for purge {seq} …</p>;
  const last = Math.max(0, ...receipt.edges.map((edge) => edge.applied_ms ?? 0));
  const took = entry && last > 0 ? last - entry.time_ms : undefined;
  const targets = (entry?.payload['targets'] ?? []) as Parameters<typeof targetText>[0][];
  const verify = verifyLine(entry);
  return (
    <section class="card" aria-labelledby="receipt">
      <h2 id="receipt">Purge {seq}</h2>
      {entry && (
        <p>
          {targets.slice(0, 3).map(targetText).join(', ')}
          {targets.length > 3 && ` and ${targets.length - 3} more`}, by {entry.author}, <Time ms={entry.time_ms} />
        </p>
      )}
      <p role="status">
        {receipt.complete ? (
          <State mood="good">
            Applied on all {plural(receipt.total, 'edge')}
            {took !== undefined && took >= 0 && ` after ${took < 1000 ? `${took} ms` : duration(took)}`}; {plural(receipt.objects, 'object')} matched
          </State>
        ) : (
          <State mood="warn">
            Applied on {receipt.applied} of {plural(receipt.total, 'edge')}
          </State>
        )}
      </p>
      <ul class="bars">
        {byRegion(receipt).map(({ region, all, applied, waits }) => (
          <li key={region}>
            <span>{region || '(no region)'}</span>
            <progress max={all} value={applied} aria-label={`${region}: ${applied} of ${all} edges`} />
            <span>
              {applied} of {all}
            </span>
            {waits.length > 0 && <small>waiting for {some(waits, 5)}</small>}
          </li>
        ))}
      </ul>
      {problem && <Problem>{problem}</Problem>}
      <p>
        The receipt on the command line: <Command line={command('purge', 'status', String(seq))} />
      </p>
      {verify && (
        <p>
          To verify the purge, repeat it and check that no edge serves an older response: <Command line={verify} />
        </p>
      )}
    </section>
  );
}

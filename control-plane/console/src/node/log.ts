// The newest entries of the log, read once and continued from there.
import { effect, signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

import { ask, Refused, sentenceOf } from './ask';
import { who } from './session';
import type { Entry } from './types';

// What people and the control plane have changed. Left out: what is written all the time.
const shownKinds = [
  'purge', 'dead-letter', 'config', 'rollout', 'edge', 'edge-added', 'edge-token', 'token', 'token-revoked',
  'leader', 'era', 'verdict', 'region-drain', 'authority', 'join-token', 'join-token-revoked', 'secret', 'secret-removed',
];

const mostKept = 1000;
// How far back the first look goes, and each further one on request.
const span = 1000;

interface Page {
  entries: Entry[];
  next: number;
  more: boolean;
}

// Newest first.
const entries = signal<Entry[]>([]);
export const whyNoLog = signal('');
// The log is read between these two.
const oldest = signal(0);
let newest = 0;
let isReading = false;

export const hasOlder = (): boolean => oldest.value > 0;

effect(() => {
  if (who.value) return;
  entries.value = [];
  oldest.value = 0;
  newest = 0;
});

const query = (after: number | null): string => `/v1/log?kind=${shownKinds.join(',')}${after === null ? '' : `&after=${after}`}`;

// Where the log has been compacted, it begins later than asked for, and nothing is older.
async function read(after: number): Promise<Page & { isFirst: boolean }> {
  try {
    return { ...(await ask<Page>(query(after))), isFirst: false };
  } catch (error) {
    if (error instanceof Refused && error.status === 404) return { ...(await ask<Page>(query(null))), isFirst: true };
    throw error;
  }
}

// `from`: as `after`, or 0 if the log has nothing older.
async function readFrom(after: number, until: number): Promise<{ found: Entry[]; from: number }> {
  const found: Entry[] = [];
  let from = after;
  for (let at = after; ; ) {
    const page = await read(at);
    if (page.isFirst) from = 0;
    found.push(...page.entries.filter((entry) => entry.seq <= until));
    at = page.next;
    if (!page.more || at >= until) return { found: found.reverse(), from };
  }
}

async function look(seq: number): Promise<void> {
  if (isReading || seq <= newest) return;
  isReading = true;
  try {
    // A tab that wakes up after a long time begins anew.
    const isAnew = newest === 0 || seq - newest > span;
    const after = isAnew ? Math.max(0, seq - span) : newest;
    const { found, from } = await readFrom(after, seq);
    const all = isAnew ? found : [...found, ...entries.value];
    if (isAnew) oldest.value = from;
    newest = seq;
    // What somebody has read further back does not go with the next entry.
    const most = Math.max(mostKept, entries.value.length);
    entries.value = all.slice(0, most);
    const last = all.length > most ? entries.value.at(-1) : undefined;
    if (last) oldest.value = last.seq - 1;
    whyNoLog.value = '';
  } catch (error) {
    whyNoLog.value = sentenceOf(error);
  }
  isReading = false;
}

export async function readOlder(): Promise<void> {
  const until = oldest.value;
  if (isReading || until === 0) return;
  isReading = true;
  try {
    const { found, from } = await readFrom(Math.max(0, until - span), until);
    entries.value = [...entries.value, ...found];
    oldest.value = from;
  } catch (error) {
    whyNoLog.value = sentenceOf(error);
  }
  isReading = false;
}

// Reads on when the log has grown to this entry. Looks each time that the page is drawn, so that what failed is tried again.
export function useLog(seq: number): Entry[] {
  useEffect(() => void look(seq));
  return entries.value;
}

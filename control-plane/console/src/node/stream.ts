// Reads the API's streams of JSON lines.
import { useEffect, useState } from 'preact/hooks';

import { sentenceOf } from './ask';

async function readLines<Line>(path: string, signal: AbortSignal, onLines: (lines: Line[]) => void): Promise<void> {
  const response = await fetch(path, { headers: { 'Meridian-Console': '1' }, credentials: 'same-origin', redirect: 'error', signal });
  if (!response.ok || !response.body) {
    const refusal: { detail?: string } = await response.json().catch(() => ({}));
    throw new Error(refusal.detail ?? `The node answered ${response.status}.`);
  }
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ; ) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    onLines(lines.filter((line) => line.trim() !== '').map((line) => JSON.parse(line) as Line));
  }
}

export interface Streamed<State> {
  state: State;
  // The reason why the stream failed, or ''.
  problem: string;
}

// Folds the lines of `path` into a state while `isOpen`. The state remains when the stream closes, and is reset when one opens.
export function useStream<Line, State>(path: string, isOpen: boolean, initial: State, fold: (state: State, line: Line) => State): Streamed<State> {
  const [streamed, setStreamed] = useState<Streamed<State>>({ state: initial, problem: '' });
  useEffect(() => {
    if (!isOpen) return undefined;
    const controller = new AbortController();
    const fail = (problem: string) => controller.signal.aborted || setStreamed(({ state }) => ({ state, problem }));
    setStreamed({ state: initial, problem: '' });
    readLines<Line>(path, controller.signal, (lines) => setStreamed(({ state }) => ({ state: lines.reduce(fold, state), problem: '' }))).then(
      () => fail('The node has ended the stream.'),
      // fetch() reports network failures as TypeError.
      (error: unknown) => fail(error instanceof TypeError ? 'The connection to the node was lost.' : sentenceOf(error)),
    );
    return () => controller.abort();
  }, [path, isOpen]);
  return streamed;
}

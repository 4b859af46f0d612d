// Asks before something is done that others feel.
import type { ComponentChildren } from 'preact';
import { useEffect, useId, useRef, useState } from 'preact/hooks';

import { sentenceOf } from '../node/ask';
import { Command, Problem } from './basics';

export interface Deed {
  title: string;
  // What it means, before it is done.
  meaning: ComponentChildren;
  line: string;
  button: string;
  // To be typed first, because it hits so much.
  name?: string | undefined;
  act: () => Promise<unknown>;
}

// The browser keeps the focus inside, and Escape closes it. Only a dialog that is closed, and not just taken away, gives the focus
// back to the button that has opened it.
export function Confirm({ deed, onClose }: { deed: Deed; onClose: () => void }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [typed, setTyped] = useState('');
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const id = useId();
  const close = () => dialog.current?.close();
  useEffect(() => dialog.current?.showModal(), []);
  const act = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setProblem('');
    try {
      await deed.act();
      close();
    } catch (error) {
      setProblem(sentenceOf(error));
      setBusy(false);
    }
  };
  return (
    <dialog ref={dialog} aria-labelledby={id} onClose={onClose}>
      <form onSubmit={(event) => void act(event)}>
        <h2 id={id}>{deed.title}</h2>
        {deed.meaning}
        <p>
          On the command line: <Command line={deed.line} />
        </p>
        {deed.name !== undefined && (
          <label>
            Type <strong>{deed.name}</strong> to confirm
            <input value={typed} onInput={(event) => setTyped(event.currentTarget.value)} autocomplete="off" spellcheck={false} />
          </label>
        )}
        {problem && <Problem>{problem}</Problem>}
        <p class="buttons">
          <button type="submit" class="primary" disabled={busy || (deed.name !== undefined && typed !== deed.name)}>
            {deed.button}
          </button>
          <button type="button" onClick={close}>
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  );
}

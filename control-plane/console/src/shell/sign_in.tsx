// The page for whoever has no session.
import { useEffect, useState } from 'preact/hooks';

import { sentenceOf } from '../node/ask';
import { signIn } from '../node/session';
import { Command, Problem } from '../parts/basics';

export function SignIn({ why }: { why: string }) {
  const [token, setToken] = useState('');
  const [problem, setProblem] = useState(why);
  const [busy, setBusy] = useState(false);
  // A tab in the background is not to look as if it still watched the fleet.
  useEffect(() => {
    document.title = `${why ? '■ ' : ''}Sign in · Meridian`;
  }, [why]);
  const submit = async (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setProblem('');
    try {
      await signIn(token.trim());
    } catch (error) {
      setProblem(sentenceOf(error));
      setBusy(false);
    }
  };
  return (
    <main class="sign-in">
      <form class="card" onSubmit={(event) => void submit(event)}>
        <h1>Meridian</h1>
        <label>
          Token
          <input type="password" autocomplete="current-password" required value={token} onInput={(event) => setToken(event.currentTarget.value)} />
        </label>
        {problem && <Problem>{problem}</Problem>}
        <p class="buttons">
          <button type="submit" class="primary" disabled={busy}>
            Sign in
          </button>
        </p>
        <p class="note">
          After <code>meridian login</code>, this command opens the console without a token: <Command line="meridian console" />
        </p>
      </form>
    </main>
  );
}

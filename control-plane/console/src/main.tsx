import { render } from 'preact';
import { useEffect } from 'preact/hooks';

import { isLink, resume, who, whyNobody } from './node/session';
import { Shell } from './shell/shell';
import { SignIn } from './shell/sign_in';

function Console() {
  useEffect(() => {
    void resume();
    // A link that is pasted into this tab does not load the page again.
    const look = () => {
      if (isLink()) void resume();
    };
    window.addEventListener('hashchange', look);
    return () => window.removeEventListener('hashchange', look);
  }, []);
  if (who.value === undefined) return <p class="note">Loading …</p>;
  return who.value === null ? <SignIn key={whyNobody.value} why={whyNobody.value} /> : <Shell me={who.value} />;
}

render(<Console />, document.getElementById('console') as HTMLElement);

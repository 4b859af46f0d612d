// What is around every page: where one can go, how old the picture is, and who one is.
import { useEffect } from 'preact/hooks';

import { noteClock, nodeNow, silentSinceMs } from '../node/connection';
import { usePoll } from '../node/polls';
import { signOut } from '../node/session';
import type { Overview, Who } from '../node/types';
import { Problem } from '../parts/basics';
import { linkTo, pages, route, type PageName } from '../route';
import { duration } from '../words/numbers';
import { Find } from './find';
import { Age, NodeIsGone } from './liveness';
import { Page } from './page';

function SkipLink() {
  const skip = (event: Event) => {
    event.preventDefault();
    document.querySelector<HTMLElement>('main')?.focus();
  };
  return (
    <a class="skip" href="#main" onClick={skip}>
      Skip to content
    </a>
  );
}

function Navigation({ page }: { page: PageName }) {
  return (
    <nav aria-label="Pages">
      {(Object.keys(pages) as PageName[]).map((each) => (
        <a key={each} href={linkTo(each)} aria-current={each === page ? 'page' : undefined}>
          {pages[each]}
        </a>
      ))}
    </nav>
  );
}

export function Shell({ me }: { me: Who }) {
  const { data: overview, problem } = usePoll<Overview>('/v1/overview');
  const { page } = route.value;
  const isUrgent = overview?.findings[0]?.severity === 'critical' || silentSinceMs.value !== null;
  useEffect(() => {
    if (overview) noteClock(overview.now_ms);
  }, [overview]);
  // A tab in the background shows it, too.
  useEffect(() => {
    document.title = `${isUrgent ? '■ ' : ''}${pages[page]} · Meridian`;
  }, [page, isUrgent]);
  return (
    <>
      <SkipLink />
      <header>
        <span class="brand">Meridian</span>
        <Navigation page={page} />
        <Find />
      </header>
      <NodeIsGone node={me.node} nodes={me.nodes} />
      <main id="main" tabIndex={-1}>
        {overview ? <Page overview={overview} failure={problem} /> : problem ? <Problem>{problem}</Problem> : <p>Loading from {me.node} …</p>}
      </main>
      <footer>
        <Age node={me.node} />
        <p>
          {me.name}, {me.role}
          {me.until_ms !== undefined && <span class="until">, session ends in {duration(me.until_ms - nodeNow())}</span>}{' '}
          <button type="button" class="quiet" onClick={() => void signOut()}>
            Sign out
          </button>
        </p>
      </footer>
    </>
  );
}

// How old the picture is, and what to do when the node is gone.
import { useEffect, useState } from 'preact/hooks';

import { heardMs, silentSinceMs } from '../node/connection';
import { Time } from '../parts/basics';
import { duration } from '../words/numbers';

function useSecond(): void {
  const [, tick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => tick((count) => count + 1), 1000);
    return () => clearInterval(timer);
  }, []);
}

export function Age({ node }: { node: string }) {
  useSecond();
  const isSilent = silentSinceMs.value !== null;
  return (
    <p class={isSilent ? 'age bad' : 'age'}>
      <span aria-hidden="true">{isSilent ? '■' : '●'}</span> {node}: {isSilent ? 'no answer' : 'live'}, {duration(Date.now() - heardMs.value)} old
    </p>
  );
}

export function NodeIsGone({ node, nodes }: { node: string; nodes: string[] }) {
  const isSilent = silentSinceMs.value !== null;
  const others = nodes.filter((each) => /^https?:\/\//.test(each) && new URL(each).origin !== location.origin);
  return (
    <div role="alert" class="gone" hidden={!isSilent}>
      {isSilent && (
        <>
          <strong>{node} does not answer.</strong> You see the fleet as it was at <Time ms={heardMs.value} />. Edges keep serving without the node.{' '}
          {others.length > 0 && 'Other nodes: '}
          {others.map((each) => (
            <a key={each} href={each}>
              {each}
            </a>
          ))}
          {others.length === 0 && 'This page keeps retrying. To list other nodes here, set `nodes` in the configuration of meridian-control.'}
        </>
      )}
    </div>
  );
}

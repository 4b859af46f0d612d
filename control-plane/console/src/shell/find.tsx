// The field that finds an edge, a site, a URL or a purge, and the key that leads there.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';

import { readEdges, readSites } from '../node/fleet';
import type { Site } from '../node/types';
import { hasText } from '../parts/search_field';
import { linkTo } from '../route';

const listOf = (page: 'site' | 'edge', text: string): string => linkTo(page, null, new URLSearchParams({ find: text }));

function siteOf(hostname: string, sites: Site[]): Site | undefined {
  const covers = (host: string): boolean => host === '*' || (host.startsWith('*.') && hostname.endsWith(host.slice(1)));
  return sites.find((site) => site.hosts.includes(hostname)) ?? sites.find((site) => site.hosts.some(covers));
}

// The one that is called so, or else the only one with the text in its name.
const theOne = (text: string, names: string[]): string | undefined => names.find((name) => name === text) ?? (names.length === 1 ? names[0] : undefined);

async function placeOf(text: string): Promise<string> {
  if (/^\d+$/.test(text)) return linkTo('purge', text);
  // A fleet without a configuration has no sites.
  const [edges, sites] = await Promise.all([readEdges(), readSites().catch(() => [])]);
  if (/^https?:\/\//i.test(text) && URL.canParse(text)) {
    const { hostname } = new URL(text);
    const site = siteOf(hostname, sites);
    return site ? linkTo('site', site.name) : listOf('site', hostname);
  }
  const edgeNames = edges.map((edge) => edge.name).filter((name) => hasText(text, name));
  const siteNames = sites.filter((site) => hasText(text, site.name, ...site.hosts)).map((site) => site.name);
  const edge = theOne(text, edgeNames);
  if (edge !== undefined && (edge === text || siteNames.length === 0)) return linkTo('edge', edge);
  const site = theOne(text, siteNames);
  if (site !== undefined && (site === text || edgeNames.length === 0)) return linkTo('site', site);
  return listOf(edgeNames.length > 0 ? 'edge' : 'site', text);
}

const keysOff = 'meridian-keys-off';

// Whether the key "/" leads to the field, as this browser remembers it.
function useKey(press: () => void): [boolean, () => void] {
  const [isOn, setOn] = useState(localStorage.getItem(keysOff) === null);
  useLayoutEffect(() => {
    if (!isOn) return undefined;
    const look = (event: KeyboardEvent) => {
      const isTyping = event.target instanceof HTMLElement && event.target.matches('input, textarea, select');
      if (event.key !== '/' || event.ctrlKey || event.metaKey || event.altKey || isTyping || document.querySelector('dialog[open]')) return;
      event.preventDefault();
      press();
    };
    document.addEventListener('keydown', look);
    return () => document.removeEventListener('keydown', look);
  }, [isOn]);
  const turn = () => {
    if (isOn) localStorage.setItem(keysOff, '1');
    else localStorage.removeItem(keysOff);
    setOn(!isOn);
  };
  return [isOn, turn];
}

export function Find() {
  const field = useRef<HTMLInputElement>(null);
  const [hasKey, turnKey] = useKey(() => field.current?.focus());
  const find = async (event: Event) => {
    event.preventDefault();
    const text = field.current?.value.trim() ?? '';
    if (!text || !field.current) return;
    // At once: what is typed while the answer is on its way is the next question.
    field.current.value = '';
    location.hash = await placeOf(text).catch(() => listOf('edge', text));
  };
  return (
    <form role="search" onSubmit={(event) => void find(event)}>
      <input ref={field} type="search" aria-label="Find an edge, a site, a URL or the number of a purge" placeholder={hasKey ? 'Find: press /' : 'Find'} />
      <button type="button" class="quiet" aria-pressed={hasKey} onClick={turnKey} title="Turn the keyboard shortcut / on or off">
        key /
      </button>
    </form>
  );
}

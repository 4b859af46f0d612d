// What somebody wants to purge: whether it can be meant, what it does, and how the API and the command line say it.
import { command, plural } from './numbers';

export type Scope = 'url' | 'prefix' | 'tag' | 'site' | 'all';

export const scopes: Record<Scope, { label: string; hint: string; example: string }> = {
  url: { label: 'URLs', hint: 'Exactly these URLs, with their query, in all variants (languages, encodings). One per line.', example: 'https://www.example.test/product/42' },
  prefix: { label: 'Prefixes', hint: 'Every URL that begins with one of these prefixes. One per line.', example: 'https://www.example.test/blog/' },
  tag: { label: 'Tags', hint: 'Every response whose origin has sent this tag in Surrogate-Key or Cache-Tag. One per line.', example: 'product-42' },
  site: { label: 'A whole site', hint: 'Every response of this site.', example: '' },
  all: { label: 'Everything', hint: 'Every response of every site, on all edges.', example: '' },
};

export const isLarge = (scope: Scope): boolean => scope === 'site' || scope === 'all';

export interface Wish {
  scope: Scope;
  lines: string[];
  site: string;
  soft: boolean;
}

// What a line is taken for; a mistake is shown before anything is sent. The API judges again.
export function mistakeIn({ scope, lines, site }: Wish): string {
  if (scope === 'site') return site ? '' : 'Name the site.';
  if (scope === 'all') return '';
  if (lines.length === 0) return scope === 'tag' ? 'Name at least one tag.' : 'Name at least one URL.';
  const wrong = scope === 'tag' ? lines.find((line) => /[\s,]/.test(line)) : lines.find((line) => !/^https?:\/\/[^/]/i.test(line));
  if (wrong === undefined) return '';
  return scope === 'tag' ? `“${wrong}” is not a valid tag: a tag cannot contain spaces or commas.` : `“${wrong}” does not begin with http:// or https:// and a host.`;
}

export function targetsOf({ scope, lines, site }: Wish): Record<string, unknown>[] {
  if (scope === 'all') return [{ all: true }];
  if (scope === 'site') return [{ site }];
  return lines.map((line) => ({ [scope]: line, ...(site ? { site } : {}) }));
}

export function lineFor({ scope, lines, site, soft }: Wish): string {
  const words = scope === 'all' ? ['--all'] : scope === 'site' ? [] : lines.flatMap((line) => [`--${scope}`, line]);
  return command('purge', ...words, ...(site && scope !== 'all' ? ['--site', site] : []), soft && '--soft', '--wait');
}

export function meaningOf({ scope, lines, site, soft }: Wish): string {
  const what = {
    url: `${plural(lines.length, 'URL')}, each in all its variants`,
    prefix: `every URL that begins with ${lines.length === 1 ? lines[0] : `one of ${lines.length} prefixes`}`,
    tag: `every response with ${lines.length === 1 ? `the tag ${lines[0]}` : `one of ${lines.length} tags`}`,
    site: `every response of site ${site}`,
    all: 'every response of every site',
  }[scope];
  const within = site && !isLarge(scope) ? `, of site ${site} only,` : '';
  const how = soft ? 'becomes stale: the edge serves it while revalidating it with the origin.' : 'is removed: the next request waits for the origin.';
  const cost = isLarge(scope) && !soft ? ' Expect the origins to get as many requests as the edges until the caches are full again.' : '';
  return `On all edges, ${what}${within} ${how}${cost}`;
}

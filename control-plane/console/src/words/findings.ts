// What the control plane finds wrong, as sentences, and where to look.
import type { Finding, Overview } from '../node/types';
import { linkTo } from '../route';
import { command, percent, plural, some } from './numbers';

export interface Explained {
  what: string;
  why: string;
  // A page of the console, and a command line that tells more.
  look: string;
  run: string;
}

const edgesOf = (region: string, state?: string): string => linkTo('edge', null, new URLSearchParams({ region, ...(state ? { state } : {}) }));

// Under this name edges count the sites that have no numbers of their own.
const sharedName = 'other';

const isOrAre = (count: number): string => (count === 1 ? 'is' : 'are');

// The names, while there are few.
function named({ subject, edges = 0 }: Finding, state: string, { troubled }: Overview): string {
  const names = troubled.filter((each) => each.region === subject && each.state === state).map((each) => each.edge);
  return names.length === edges ? `${some(names, 5)}. ` : '';
}

export function explain(finding: Finding, overview: Overview): Explained {
  const { subject, edges = 0, of = 0, share } = finding;
  const region = subject || 'no region';
  switch (finding.kind) {
    case 'region-dead':
      return {
        what: `${region} is dead`,
        why: 'Other regions get no answer from this region. Steering sends its clients elsewhere.',
        look: edgesOf(subject),
        run: command('why', subject),
      };
    case 'region-ill':
      return {
        what: `${region} is ill`,
        why: 'Other regions get slow answers or errors from this region.',
        look: edgesOf(subject),
        run: command('why', subject),
      };
    case 'edges-gone':
      return {
        what: edges === of ? `${region}: all ${plural(of, 'edge')} ${isOrAre(of)} unreachable` : `${region}: ${edges} of ${plural(of, 'edge')} ${isOrAre(edges)} unreachable`,
        why: `${named(finding, 'unreachable', overview)}This node gets no reports. An edge that still runs keeps serving, and gets purges from other nodes or its neighbours.`,
        look: edgesOf(subject, 'unreachable'),
        run: command('edge', 'list'),
      };
    case 'edges-late':
      return {
        what: `${region}: ${plural(edges, 'edge')} ${isOrAre(edges)} late`,
        why: `${named(finding, 'late', overview)}A late edge has not applied the newest purges or configuration, and may still serve purged responses.`,
        look: edgesOf(subject, 'late'),
        run: command('edge', 'list'),
      };
    case 'edge-busy':
      return {
        what: `${region}: an edge is ${percent(share)} busy`,
        why: 'Above 90 % answers become slow. Add edges, or let steering send fewer clients there.',
        look: edgesOf(subject),
        run: command('edge', 'list'),
      };
    case 'region-errors':
      return {
        what: `${region}: ${percent(share)} of all answers are errors`,
        why: 'The edges or their origins answer with status 500 or above. The Site page shows the source of the errors.',
        look: edgesOf(subject),
        run: command('log', '--since', '1h', '--kind', 'config'),
      };
    case 'site-errors': {
      const isShared = subject === sharedName;
      return {
        what: `${isShared ? 'Sites without their own metrics' : `Site ${subject}`}: ${percent(share)} of all answers are errors`,
        why: finding.by === 'origin' ? 'The origins fail, or do not answer.' : 'The edges fail, not the origins.',
        look: linkTo('site', isShared ? null : subject),
        run: command('logs', ...(isShared ? [] : ['--site', subject]), '--status', '5xx'),
      };
    }
    case 'no-commands':
      return {
        what: `${overview.node} accepts no commands`,
        why: 'The node cannot reach the store of the log, or is behind. Edges keep serving. Purges and changes fail on this node: try another node.',
        look: linkTo('changes'),
        run: command('state'),
      };
    case 'rollout-halted':
      return {
        what: `The roll-out of version ${overview.config.rolling_out} is halted`,
        why: overview.config.why || 'An operator has halted the roll-out.',
        look: linkTo('changes'),
        run: command('config', 'status'),
      };
  }
}

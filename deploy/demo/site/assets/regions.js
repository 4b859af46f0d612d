// The card "Who serves whom": which edge and region this page comes from, and where the fleet's map sends clients. The file
// fleet.json is there when deploy/quickstart runs the fleet.
import { cacheName } from './cache-status.js';

const byId = (id) => document.getElementById(id);
let known = null;

// An answer of `meridian explain`, in a few words: "us: that region is dead", or why the region is the right one.
export function reason(answer) {
  const passed = Object.entries(answer).filter(([name]) => name.startsWith('not '));
  if (passed.length === 0) return answer['decided by'].replace(/^distance: /, '');
  return passed.map(([name, why]) => `${name.slice(4)}: ${why}`).join('; ');
}

function link(url, text) {
  const made = document.createElement('a');
  made.href = url;
  made.textContent = text;
  return made;
}

function row(cells) {
  const made = document.createElement('tr');
  for (const cell of cells) made.insertCell().append(cell);
  return made;
}

function show(fleet, name) {
  const here = fleet.edges[name];
  const own = fleet.clients.Berlin;
  byId('served-by').textContent = here ? `Served by edge ${name} in region ${here.region}` : `Served by edge ${name}`;
  byId('served-why').textContent = here?.region === own.region
    ? `This machine counts as Berlin, and the fleet sends clients there to ${own.region}: ${reason(own)}.`
    : `You have opened this edge by its address. The fleet sends clients in Berlin to ${own.region}: ${reason(own)}.`;
  byId('clients').replaceChildren(
    ...Object.entries(fleet.clients).map(([place, answer]) => row([place, answer.region, reason(answer)])));
}

// The edge that served the page is gone: a name in DNS would lead elsewhere now, an address does not.
function showLoss() {
  byId('served-by').textContent = 'This edge does not answer';
  const others = Object.entries(known.edges).filter(([, edge]) => new URL(edge.url).host !== location.host);
  byId('served-why').replaceChildren('You have opened this edge by its address. Other edges serve the same page: ',
    ...others.flatMap(([name, edge], i) => [i === 0 ? '' : ', ', link(edge.url, `${name} in ${edge.region}`)]));
}

export async function watchRegions() {
  try {
    const response = await fetch('/fleet.json');
    if (response.status === 404) return;
    if (response.ok) {
      known = await response.json();
      show(known, cacheName(response.headers.get('cache-status')));
      byId('regions').hidden = false;
    }
  } catch {
    if (known !== null) showLoss();
  }
  setTimeout(watchRegions, 1000);
}

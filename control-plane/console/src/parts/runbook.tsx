// A section of the runbooks, as this version of Meridian has them: read when it is opened.
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';

import { ask, sentenceOf } from '../node/ask';
import { Problem } from './basics';

// The little of Markdown that the runbooks use. Links lead to other pages of the manual, which is not here: their text stays.
export function inline(text: string): ComponentChildren {
  return text.split(/(`[^`]+`|\*\*[^*]+\*\*|\[[^\]]+\]\([^)]+\))/).map((part) => {
    if (part.startsWith('`')) return <code>{part.slice(1, -1)}</code>;
    if (part.startsWith('**')) return <strong>{part.slice(2, -2)}</strong>;
    return part.startsWith('[') ? part.slice(1, part.indexOf(']')) : part;
  });
}

function Block({ text }: { text: string }) {
  if (!/^(\d+\.|-) /.test(text)) return <p>{inline(text)}</p>;
  const items = text.split(/\n(?=(?:\d+\.|-) )/).map((item) => <li>{inline(item.replace(/^(\d+\.|-) +/, ''))}</li>);
  return text.startsWith('-') ? <ul>{items}</ul> : <ol>{items}</ol>;
}

export function Runbook({ name }: { name: string }) {
  const [text, setText] = useState('');
  const [problem, setProblem] = useState('');
  const read = () => {
    setProblem('');
    ask<{ text: string }>(`/v1/runbooks/${encodeURIComponent(name)}`).then(
      (runbook) => setText(runbook.text),
      (error: unknown) => setProblem(sentenceOf(error)),
    );
  };
  return (
    <details class="runbook" onToggle={(event) => event.currentTarget.open && !text && read()}>
      <summary>Runbook</summary>
      {problem && <Problem>{problem}</Problem>}
      {text
        .trim()
        .split(/\n{2,}/)
        .map((block) => (
          <Block key={block} text={block} />
        ))}
    </details>
  );
}

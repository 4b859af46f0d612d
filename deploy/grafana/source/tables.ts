// Reads the rows of the C++ sources' .def files.

export interface TableRow {
  macro: string;
  /** Without quotes. Adjacent string literals are joined, and parentheses stay: `TWO(A, B)` is one argument. */
  args: string[];
}

export function readTable(text: string): TableRow[] {
  const rows: TableRow[] = [];
  let depth = 0;
  let word = "";
  for (const [token] of text.matchAll(/\/\/.*|"(?:[^"\\]|\\.)*"|[\w:]+|\S/g)) {
    if (token.startsWith("//")) continue;
    if (token === ")") --depth;
    const args = rows.at(-1)?.args ?? [];
    if (depth === 0 && token === "(") rows.push({ macro: word, args: [""] });
    else if (depth === 0) word = token;
    else if (depth === 1 && token === ",") args.push("");
    else args[args.length - 1] += token.startsWith('"') ? JSON.parse(token) as string : token;
    if (token === "(") ++depth;
  }
  return rows;
}

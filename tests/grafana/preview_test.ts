// The preview's stand-ins for Grafana's grid and variables.

import assert from "node:assert/strict";
import { test } from "node:test";
import { interpolate, layOut } from "../../deploy/grafana/preview/picture.js";
import { boards } from "../../deploy/grafana/source/boards.js";
import { asRead, panelsOf } from "../../deploy/grafana/source/dashboard_json.js";
import { dashboard } from "../../deploy/grafana/source/grafana.js";

test("with all rows open every panel is placed, and none overlaps another", () => {
  for (const board of boards.map((each) => asRead(dashboard(each)))) {
    const placed = layOut(board, Infinity);
    assert.equal(placed.filter(({ panel }) => panel.type !== "row").length, panelsOf(board).length);
    for (const { panel, box: a } of placed) {
      const overlapping = placed.filter(({ box: b }) =>
        a.left < b.left + b.width && b.left < a.left + a.width && a.top < b.top + b.height && b.top < a.top + a.height);
      assert.equal(overlapping.length, 1, panel.title);
    }
    assert.equal(layOut(board, 0).length, board.panels?.length);
  }
});

test("only known variables are replaced", () => {
  assert.equal(interpolate('label_replace(up{edge=~"$edge"}, "a", "$1")', new Map([["edge", ".*"]])), 'label_replace(up{edge=~".*"}, "a", "$1")');
});

import assert from "node:assert/strict";
import { withoutUnusedData } from "../../../packaging/unused_data.ts";

Deno.test("unused data: data that no code reaches is removed, even if it forms a cycle", () => {
  const unused = "var b = [3, { [key]: `B` }, () => c, 64 | 0];\nvar c = [-1, b, a];\n";
  const [head, tail] = ['var key = "k";\nvar a = [1, { [key]: 2 }, () => d];\n', "var d = 4;\nexport { a };\n"];
  assert.equal(withoutUnusedData(head + unused + tail), head + tail);
});

Deno.test("unused data: anything that may have a side effect stays, with all that it refers to", () => {
  const script = `var a = 1;
var b = [register(a)];
var c = 2;
var d = { ...c };
var e = \`\${a}\`;
var f = a.b;
var g = 1, h = 2;
export var i = 1;
var j = 1;
var k = () => j;
k();
`;
  assert.equal(withoutUnusedData(script), script);
});

// Tests of the marks and mentions in a message's text.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Options } from "@stoa/im";
import { parseMarkup, plainText, type Span } from "../messages/markup";
import { changedMentions, mentionsIn } from "../messages/write/mention";

function outline(spans: Span[]): string {
  const one = (span: Span): string =>
    span.kind === "text" ? span.text : `<${span.kind} ${"spans" in span ? outline(span.spans) : span.text}>`;
  return spans.map(one).join("");
}

const parsed = (text: string, options?: Options): string => outline(parseMarkup(text, options));

test("marks make bold, italic and code, also within each other", () => {
  assert.equal(parsed("*a* **b c**, _d_ and `e`."), "<bold a> <bold b c>, <italic d> and <code e>.");
  assert.equal(parsed("*_both_* (_a *b* c_)"), "<bold <italic both>> (<italic a <bold b> c>)");
  assert.equal(parsed("*run `a *b* c` now*"), "<bold run <code a *b* c> now>");
  assert.equal(parsed("_use snake_case here_"), "<italic use snake_case here>");
  assert.equal(parsed("*Done.* *🎉* ``a`b``"), "<bold Done.> <bold 🎉> <code a`b>");
  assert.equal(parsed("这是**重点**内容，*注意*。"), "这是<bold 重点>内容，<bold 注意>。");
  assert.equal(parsed("*مرحبا*، يا"), "<bold مرحبا>، يا");
});

test("a block keeps its lines, its marks and a first word that names no language", () => {
  assert.equal(parsed("see\n```\n  a *b*\n\n`c`\n```\nend"), "see\n<block   a *b*\n\n`c`>end");
  assert.equal(parsed("```make\nls```"), "<block make\nls>");
  assert.equal(parsed("```sh\nls```"), "<block ls>");
  assert.equal(parsed("```sh\n```"), "<block sh>");
});

test("formulas, names, globs, faces and unmatched marks stay as typed", () => {
  const texts = [
    ...["2*3*4", "2 * 3 * 4", "2**3**4", "(a+b)*c*(d)", "长*宽*高", "*args, **kwargs", "5* or 4*"],
    ...["snake_case_names", "__init__", "_private_name", "MAX_A and MIN_", "用户_名_称"],
    ...["*.ts and *.js", "*.*", "src/*/a/*", "**/*.ts", "**/a/**", "rm *.tmp a*", "*a*.txt", "test_*_a_*", "*/5 * * *"],
    ...['find -name "*test*"', "LIKE '_a_'", "п`ять м`ячів"],
    ...["*_*", "-_- ^_^", "***", "****", "``", "` `", "``````", "don`t say it`s"],
    ...["*open", "shut*", "`open", "```open", "*two\nlines*", "`two\nlines`", "* one\n* two", "**odd*"],
  ];
  for (const text of texts) assert.equal(parsed(text), text);
});

test("no mark splits a link, and a link can be bold or code", () => {
  for (const path of ["a_b_c", "_a_", "*a*", "a`b`c", "(_a_)", "a_", "?q=*a*&b", "_パス_"]) {
    assert.equal(parsed(`see https://x.org/${path} now`), `see <link https://x.org/${path}> now`);
  }
  assert.equal(parsed("`a https://x.org/a`b"), "`a <link https://x.org/a`b>");
  assert.equal(parsed("_a https://x.org/a_,b c_"), "<italic a <link https://x.org/a_,b> c>");
  assert.equal(parsed("*https://x.org/*."), "<bold <link https://x.org/>>.");
  assert.equal(parsed("`curl https://x.org/a`, then"), "<code curl https://x.org/a>, then");
});

test("only those whom the message names are mentions, and not in addresses or code", () => {
  const options = { mentions: ["ada", "_bo_"] };
  assert.equal(parsed("请@ada, @bob @all @_bo_", options), "请<mention @ada>, @bob @all <mention @_bo_>");
  assert.equal(parsed("@ada"), "@ada");
  assert.equal(parsed("me@ada @ada@x.org @ada.org `@ada`", options), "me@ada @ada@x.org @ada.org <code @ada>");
  assert.equal(parsed("https://x.org/#@ada", options), "<link https://x.org/#@ada>");
  assert.equal(parsed("_ask @ada_", mentionsIn("_ask @ada_", ["ada"])), "<italic ask <mention @ada>>");

  const spans = parseMarkup("*@ada* and @all", { mentions: ["ada"], mentionAll: true });
  assert.equal(
    plainText(spans, () => "*Ada* L."),
    "@*Ada* L. and @all",
  );
});

test("an edit changes the mentions only if its text does", () => {
  const before = { mentions: ["gone"] };
  assert.equal(changedMentions(before, "hello @gone", ["ada"]), undefined);
  // The server sorts them.
  assert.equal(changedMentions({ mentions: ["ada", "bob"] }, "@bob @ada", ["ada", "bob"]), undefined);
  assert.deepEqual(changedMentions(before, "@ada", ["ada"]), {
    mentions: ["ada"],
    mentionAll: false,
    clearMentions: false,
  });
  assert.equal(changedMentions(before, "hello", ["ada"])?.clearMentions, true);
});

test("every character of any text is shown, or is one of a pair of marks", () => {
  const pieces = ["*", "**", "_", "`", "```", " ", " ", "\n", "a", "中", ".", "@ada", "https://x.org/"];
  const quoted = (text: string): string => text.replace(/[^\w\s]/g, (sign) => (sign < "~" ? `\\${sign}` : sign));
  const pattern = (span: Span): string => {
    if (span.kind === "bold") return `\\*{1,2}${span.spans.map(pattern).join("")}\\*{1,2}`;
    if ("spans" in span) return `_${span.spans.map(pattern).join("")}_`;
    if (span.kind === "block") return `\`{3}\n?${quoted(span.text)}\n?\`{3}\n?`;
    return span.kind === "code" ? `\`{1,2}${quoted(span.text)}\`{1,2}` : quoted(span.text);
  };

  let seed = 1;
  const piece = (): string | undefined => {
    seed = (seed * 48_271) % 2_147_483_647;
    return pieces[seed % pieces.length];
  };
  for (let round = 0; round < 5_000; round += 1) {
    const text = Array.from({ length: 14 }, piece).join("");
    const spans = parseMarkup(text, { mentions: ["ada"] });
    assert.match(text, new RegExp(`^${spans.map(pattern).join("")}$`));
  }
});

// Quadratic work on these would take minutes.
test("very long runs of unmatched marks stay as typed", () => {
  for (const piece of ["*a ", "_", "a` ", "*_ "]) {
    const text = piece.repeat(100_000);
    assert.ok(parsed(text) === text, piece);
  }
  assert.equal(parseMarkup("*a* ".repeat(100_000)).length, 200_000);
});

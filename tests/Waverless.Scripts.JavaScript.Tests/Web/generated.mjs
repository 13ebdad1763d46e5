/** Returns a line with the input and the result for each of many seeded inputs. */
export function generated(count) {
  let state = 20_011;
  const below = (limit) => (state = (state * 48_271) % 2_147_483_647) % limit;
  const pick = (items) => items[below(items.length)];
  const some = (items) => Array.from({ length: below(8) }, () => pick(items));
  // Parts whose results differ between versions of Node.js, such as "^", are left out.
  const starts = ["", "/", "//", "https:", "http://", "ws://shop.test/", "//[::", "//1."];
  const parts = [..."//\\:@?#&=+ '\"{]aZ07é", "/../", "/./", "%2e", "%41", "0x", ":443", "\t", "😀"];
  const fields = [..."&&==+%a~ ?", "%C3", "%A9", "%26", "%2"];
  const bytes = [0, 0x41, 0x80, 0x90, 0xa0, 0xbf, 0xc0, 0xc3, 0xe0, 0xe2, 0xed, 0xf0, 0xf4, 0xff];

  const lines = [];
  const record = (input, action) => {
    try {
      lines.push(JSON.stringify([input, action(input)]));
    } catch (error) {
      lines.push(JSON.stringify([input, error.name]));
    }
  };
  for (let i = 0; i < count; i++) {
    record(pick(starts) + some(parts).join(""), (text) => new URL(text, "https://shop.test/a/b?c"));
    record(some(fields).join(""), (text) => `${new URLSearchParams(text)}`);
    record([some(bytes), some(bytes)], ([first, second]) => {
      const decoder = new TextDecoder();
      return (
        decoder.decode(Uint8Array.from(first), { stream: true }) + decoder.decode(Uint8Array.from(second))
      );
    });
  }
  return lines;
}

// Converts international domain names to ASCII. The mapping of UTS 46 is derived from the engine's
// Unicode tables, because IdnMapping in .NET does not normalize in a host without ICU.

const DISALLOWED = /[\p{Cn}\p{Bidi_Control}\u{e0001}-\u{e007f}]/u;
const INVALID_LABEL = /^\p{M}|^xn--|(?![\u200c\u200d])[\p{C}\p{Z}\p{IDSB}\p{IDST}\ufffc\ufffd]/u;

/** @type {(c: string) => string} */
function fold(c) {
  if (c === "ẞ") return "ß";
  if ("ßς\u200c\u200d".includes(c)) return c;
  if (/\p{Default_Ignorable_Code_Point}/u.test(c)) return "";
  const folded = c.normalize("NFKD").replace(/\p{Changes_When_Casefolded}/gu, (letter) => {
    const upper = letter.toUpperCase();
    return /\p{Script=Cherokee}/u.test(upper) ? upper : upper.toLowerCase();
  });
  // Only full stops separate labels. A character such as "⒈" makes the name invalid.
  return /[.。]/.test(folded) && !"．｡".includes(c) ? "\ufffd" : folded;
}

/**
 * Encodes a label as in RFC 3492, which defines the constants.
 * @type {(label: string) => string}
 */
function punycode(label) {
  const digits = "abcdefghijklmnopqrstuvwxyz0123456789";
  const points = Array.from(label, (c) => Number(c.codePointAt(0)));
  const basic = label.replace(/\P{ASCII}/gu, "");
  const others = new Set(points.filter((point) => point > 127).sort((a, b) => a - b));
  let text = basic && `${basic}-`;
  let [done, next, delta, bias] = [basic.length, 128, 0, 72];
  for (const current of others) {
    delta += (current - next) * (done + 1);
    for (const point of points) {
      if (point < current) delta++;
      if (point !== current) continue;
      let rest = delta;
      for (let k = 36; ; k += 36) {
        const threshold = Math.min(Math.max(k - bias, 1), 26);
        if (rest < threshold) break;
        text += digits[threshold + ((rest - threshold) % (36 - threshold))];
        rest = Math.floor((rest - threshold) / (36 - threshold));
      }
      text += digits[rest];
      delta = Math.floor(delta / (done === basic.length ? 700 : 2));
      delta += Math.floor(delta / ++done);
      for (bias = 0; delta > 455; bias += 36) delta = Math.floor(delta / 35);
      bias += Math.floor((36 * delta) / (delta + 38));
      delta = 0;
    }
    delta++;
    next = current + 1;
  }
  return text;
}

/**
 * Returns null if the name is invalid.
 * @type {(domain: string) => string | null}
 */
export function toAscii(domain) {
  if (DISALLOWED.test(domain)) return null;
  const mapped = domain.replace(/\p{Changes_When_NFKC_Casefolded}/gu, fold).normalize("NFC");
  const labels = mapped.split(/[.。]/).map((label) => {
    if (!/\P{ASCII}/u.test(label)) return label;
    const hasStrayJoiner = /(^|\p{ASCII})\u200c|(^|\P{M})\u200d/u.test(label);
    return hasStrayJoiner || INVALID_LABEL.test(label) ? null : `xn--${punycode(label)}`;
  });
  return labels.includes(null) ? null : labels.join(".");
}

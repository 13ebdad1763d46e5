// Parses the host of a URL. Each function returns the canonical text, or null for invalid input.
import { toAscii } from "./idna.js";
import { OPAQUE, percentDecode, percentEncode } from "./percent.js";

const FORBIDDEN = /[\0\t\n\r #/:<>?@[\\\]^|]/;

/** @type {(text: string, isSpecial: boolean) => string | null} */
export function parseHost(text, isSpecial) {
  if (text[0] === "[") return text.endsWith("]") ? parseIpv6(text.slice(1, -1)) : null;
  if (!isSpecial) return FORBIDDEN.test(text) ? null : percentEncode(text, OPAQUE);
  const decoded = percentDecode(text);
  const name = /[^ -~]/.test(decoded) ? toAscii(decoded) : decoded.toLowerCase();
  if (!name || FORBIDDEN.test(name) || /[^!-~]|%/.test(name)) return null;
  return /(^|\.)(\d+|0x[\da-f]*)\.?$/.test(name) ? parseIpv4(name) : name;
}

/** @type {(text: string) => string | null} */
function parseIpv4(text) {
  const parts = text.replace(/\.$/, "").split(".");
  if (parts.length > 4) return null;
  let address = 0;
  for (const [i, part] of parts.entries()) {
    if (!/^(0x[\da-f]*|0[0-7]*|[1-9]\d*)$/.test(part)) return null;
    const number = part === "0x" ? 0 : /^0\d/.test(part) ? parseInt(part, 8) : Number(part);
    // The last part fills all remaining bytes.
    const range = i === parts.length - 1 ? 256 ** (4 - i) : 256;
    if (number >= range) return null;
    address = address * range + number;
  }
  return [24, 16, 8, 0].map((shift) => (address >>> shift) & 255).join(".");
}

/** @type {(text: string) => string | null} */
function parseIpv6(text) {
  const last = text.slice(text.lastIndexOf(":") + 1);
  if (last.includes(".")) {
    if (parseIpv4(last) !== last) return null;
    const hex = Uint8Array.from(last.split("."), Number).toHex();
    text = `${text.slice(0, -last.length)}${hex.slice(0, 4)}:${hex.slice(4)}`;
  }
  const [head, tail, extra] = text.split("::").map((half) => (half ? half.split(":") : []));
  const missing = 8 - head.length - (tail?.length ?? 0);
  if (extra || (tail ? missing < 1 : missing !== 0)) return null;
  const groups = [...head, ...Array(missing).fill("0"), ...(tail ?? [])];
  if (!groups.every((group) => /^[\da-f]{1,4}$/i.test(group))) return null;
  const full = groups.map((group) => parseInt(group, 16).toString(16)).join(":");
  for (let zeros = 8; zeros > 1; zeros--) {
    const run = new RegExp(`(^|:)0(:0){${zeros - 1}}(:|$)`);
    if (run.test(full)) return `[${full.replace(run, "::")}]`;
  }
  return `[${full}]`;
}

// Percent-encoding as in the URL standard. Each pattern matches what one part of a URL encodes.
import { decodeUtf8 } from "../host.js";

export const OPAQUE = /[^ -~]/gu;
export const FRAGMENT = /[^!-~]|["<>`]/gu;
export const QUERY = /[^!-~]|["#<>]/gu;
export const SPECIAL_QUERY = /[^!-~]|["#<>']/gu;
export const PATH = /[^!-~]|["#<>?^`{}]/gu;
export const USERINFO = /[^\w!$%&'()*+,.~-]/gu;

/** @type {(c: string) => string} */
function encodeCharacter(c) {
  const encoded = encodeURIComponent(c);
  return encoded === c ? `%${c.charCodeAt(0).toString(16).toUpperCase()}` : encoded;
}

/** @type {(text: string, pattern: RegExp) => string} */
export const percentEncode = (text, pattern) => text.replace(pattern, encodeCharacter);

/** @type {(text: string) => string} */
export const formEncode = (text) =>
  percentEncode(encodeURIComponent(text), /[!'()~]/g).replaceAll("%20", "+");

/**
 * Keeps a stray percent sign, and replaces invalid UTF-8.
 * @type {(text: string) => string}
 */
export function percentDecode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text.replace(
      /(?:%[\da-f]{2})+/gi,
      (run) => decodeUtf8(Uint8Array.fromHex(run.replaceAll("%", "")), false) ?? "",
    );
  }
}

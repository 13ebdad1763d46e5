import { FRAGMENT, USERINFO, percentEncode } from "./percent.js";
import { URLSearchParams, connect } from "./search-params.js";
import {
  cutPort,
  encodeQuery,
  fixSlashes,
  formatHost,
  formatPath,
  formatUrl,
  isSpecial,
  parseUrl,
  removeBreaks,
  setPath,
  trySetHost,
  trySetPort,
} from "./url-parser.js";
import { brand, quote, toText } from "./webidl.js";

/** @import { UrlParts } from './url-parser.js' */

/** @type {(input: unknown, base?: unknown) => UrlParts | null} */
function tryParse(input, base) {
  const parent = base === undefined ? undefined : parseUrl(toText(base));
  return parent === null ? null : parseUrl(toText(input), parent);
}

/** @type {(input: unknown, base?: unknown) => UrlParts} */
function parse(input, base) {
  const url = tryParse(input, base);
  if (url) return url;
  const suffix = base === undefined ? "" : ` with the base ${quote(`${base}`)}`;
  throw new TypeError(`Invalid URL: ${quote(`${input}`)}${suffix}`);
}

/** @type {(url: UrlParts) => boolean} */
const hasServer = (url) => Boolean(url.host) && url.scheme !== "file";

/** @type {(url: UrlParts) => boolean} */
const hasUserOrPort = (url) => Boolean(url.username || url.password || url.port);

/** @type {(url: UrlParts, text: string) => void} */
function changePort(url, text) {
  const digits = /^\d+/.exec(text);
  if (digits) trySetPort(url, digits[0]);
}

/** @type {(url: UrlParts, value: string, canHavePort: boolean) => void} */
function changeHost(url, value, canHavePort) {
  if (typeof url.path === "string") return;
  const [text] = fixSlashes(url, removeBreaks(toText(value))).split(/[/?#]/, 1);
  const [host, port] = cutPort(text);
  if (port !== null && (!host || !canHavePort || url.scheme === "file")) return;
  if (!host && hasUserOrPort(url)) return;
  if (trySetHost(url, host) && port) changePort(url, port);
}

/** As the standard requires, all setters except `href` leave the URL unchanged for invalid values. */
export class URL {
  #url;
  /** @type {URLSearchParams | undefined} */
  #params;
  // The query is written when it is read, so that adding many parameters takes linear time.
  #isQueryStale = false;

  constructor(/** @type {unknown} */ input, /** @type {unknown} */ base = undefined) {
    this.#url = parse(input, base);
  }

  /** @type {(input: unknown, base?: unknown) => boolean} */
  static canParse(input, base) {
    return tryParse(input, base) !== null;
  }

  /** @type {(input: unknown, base?: unknown) => URL | null} */
  static parse(input, base) {
    return tryParse(input, base) && new URL(input, base);
  }

  get href() {
    this.#updateQuery();
    return formatUrl(this.#url);
  }

  set href(value) {
    this.#url = parse(value);
    this.#updateParams();
  }

  get origin() {
    const isBlob = this.#url.scheme === "blob";
    const url = isBlob ? parseUrl(formatPath(this.#url)) : this.#url;
    const schemes = isBlob ? /^https?$/ : /^(https?|wss?|ftp)$/;
    return url && schemes.test(url.scheme) ? `${url.scheme}://${formatHost(url)}` : "null";
  }

  get protocol() {
    return `${this.#url.scheme}:`;
  }

  set protocol(value) {
    const url = this.#url;
    const scheme = /^[a-z][a-z\d+.-]*(?=:|$)/i.exec(removeBreaks(`${value}`))?.[0].toLowerCase();
    if (!scheme || isSpecial(scheme) !== isSpecial(url.scheme)) return;
    if ((scheme === "file" && hasUserOrPort(url)) || (url.scheme === "file" && !url.host)) return;
    url.scheme = scheme;
    trySetPort(url, url.port);
  }

  get username() {
    return this.#url.username;
  }

  set username(value) {
    if (hasServer(this.#url)) this.#url.username = percentEncode(toText(value), USERINFO);
  }

  get password() {
    return this.#url.password;
  }

  set password(value) {
    if (hasServer(this.#url)) this.#url.password = percentEncode(toText(value), USERINFO);
  }

  get host() {
    return formatHost(this.#url);
  }

  set host(value) {
    changeHost(this.#url, value, true);
  }

  get hostname() {
    return this.#url.host ?? "";
  }

  set hostname(value) {
    changeHost(this.#url, value, false);
  }

  get port() {
    return this.#url.port;
  }

  set port(value) {
    const text = `${value}`;
    if (!text) this.#url.port = "";
    else if (hasServer(this.#url)) changePort(this.#url, removeBreaks(text));
  }

  get pathname() {
    return formatPath(this.#url);
  }

  set pathname(value) {
    const url = this.#url;
    if (typeof url.path === "string") return;
    const text = fixSlashes(url, removeBreaks(toText(value)));
    if (text || isSpecial(url.scheme) || url.host === null) setPath(url, text.replace(/^\//, ""));
    else url.path = [];
  }

  get search() {
    this.#updateQuery();
    return this.#url.query ? `?${this.#url.query}` : "";
  }

  set search(value) {
    const text = toText(value);
    this.#url.query = text ? encodeQuery(this.#url, removeBreaks(text.replace(/^\?/, ""))) : null;
    this.#updateParams();
  }

  get searchParams() {
    if (!this.#params) {
      this.#params = new URLSearchParams();
      this.#updateParams();
    }
    return this.#params;
  }

  get hash() {
    return this.#url.fragment ? `#${this.#url.fragment}` : "";
  }

  set hash(value) {
    const text = toText(value);
    this.#url.fragment = text ? percentEncode(removeBreaks(text.replace(/^#/, "")), FRAGMENT) : null;
  }

  toString() {
    return this.href;
  }

  toJSON() {
    return this.href;
  }

  #updateQuery() {
    if (this.#isQueryStale) this.#url.query = `${this.#params}` || null;
    this.#isQueryStale = false;
  }

  #updateParams() {
    this.#isQueryStale = false;
    if (this.#params) connect(this.#params, this.#url.query ?? "", () => (this.#isQueryStale = true));
  }
}

brand(URL, "href");

// Parses URLs with the results of the URL standard. The text is cut at its delimiters, because the
// standard's loop over single characters is slow in an interpreter.
import { FRAGMENT, OPAQUE, PATH, QUERY, SPECIAL_QUERY, USERINFO, percentEncode } from "./percent.js";
import { parseHost } from "./url-host.js";

/**
 * @typedef {object} UrlParts
 * @property {string} scheme
 * @property {string} username
 * @property {string} password
 * @property {string | null} host
 * @property {string} port Empty for the default port.
 * @property {string[] | string} path Segments, or the opaque path of a URL such as `mailto:a`.
 * @property {string | null} query
 * @property {string | null} fragment
 */

const DEFAULT_PORTS = new Map(Object.entries({ ftp: 21, http: 80, https: 443, ws: 80, wss: 443 }));
const DRIVE = /^[a-z][:|](\/|$)/i;

/** @type {(scheme: string) => boolean} */
export const isSpecial = (scheme) => DEFAULT_PORTS.has(scheme) || scheme === "file";

/** @type {(text: string) => string} */
export const removeBreaks = (text) => text.replace(/[\t\n\r]/g, "");

/** @type {(url: UrlParts, text: string) => string} */
export const fixSlashes = (url, text) => (isSpecial(url.scheme) ? text.replaceAll("\\", "/") : text);

/** @type {(url: UrlParts, text: string) => string} */
export const encodeQuery = (url, text) => percentEncode(text, isSpecial(url.scheme) ? SPECIAL_QUERY : QUERY);

/** @type {(text: string, delimiter: string, from?: number) => [string, string | null]} */
function cut(text, delimiter, from = 0) {
  const at = text.indexOf(delimiter, from);
  return at < 0 ? [text, null] : [text.slice(0, at), text.slice(at + 1)];
}

/** @type {(text: string) => [string, string | null]} */
export const cutPort = (text) => cut(text, ":", text[0] === "[" ? text.indexOf("]") : 0);

/** @type {(url: UrlParts, text: string) => boolean} */
export function trySetPort(url, text) {
  const port = Number(text);
  if (/\D/.test(text) || port > 65535) return false;
  url.port = !text || port === DEFAULT_PORTS.get(url.scheme) ? "" : `${port}`;
  return true;
}

/** @type {(url: UrlParts, text: string) => boolean} */
export function trySetHost(url, text) {
  const isFile = url.scheme === "file";
  const host = isFile && !text ? "" : parseHost(text, isSpecial(url.scheme));
  if (host !== null) url.host = isFile && host === "localhost" ? "" : host;
  return host !== null;
}

/** @type {(url: UrlParts, segments: string[]) => string[]} */
function removeLast(url, segments) {
  const isDrive = url.scheme === "file" && segments.length === 1 && DRIVE.test(segments[0]);
  if (!isDrive) segments.pop();
  return segments;
}

/**
 * Sets the path to the segments, followed by a relative path.
 * @type {(url: UrlParts, text: string, segments?: string[]) => void}
 */
export function setPath(url, text, segments = []) {
  let isDots = false;
  for (const segment of percentEncode(text, PATH).split("/")) {
    isDots = /^(\.|%2e){1,2}$/i.test(segment);
    if (!isDots) {
      const isDrive = url.scheme === "file" && !segments.length && DRIVE.test(segment);
      segments.push(isDrive ? `${segment[0]}:` : segment);
    } else if (decodeURIComponent(segment) === "..") {
      removeLast(url, segments);
    }
  }
  if (isDots) segments.push("");
  url.path = segments;
}

/**
 * Parses the text after the two slashes.
 * @type {(url: UrlParts, text: string) => boolean}
 */
function trySetAuthorityAndPath(url, text) {
  if (url.scheme === "file") {
    const [host, path] = DRIVE.test(text) ? ["", text] : cut(text, "/");
    setPath(url, path ?? "");
    return trySetHost(url, host);
  }
  const special = isSpecial(url.scheme);
  const [authority, path] = cut(special ? text.replace(/^\/+/, "") : text, "/");
  if (special || path !== null) setPath(url, path ?? "");
  const at = authority.lastIndexOf("@");
  if (at >= 0) {
    const [username, password] = cut(authority.slice(0, at), ":");
    url.username = percentEncode(username, USERINFO);
    url.password = percentEncode(password ?? "", USERINFO);
  }
  const [host, port] = cutPort(authority.slice(at + 1));
  if (authority && !host) return false;
  return trySetHost(url, host) && trySetPort(url, port ?? "");
}

/**
 * Applies a reference without a host to a base whose path is not opaque.
 * @type {(url: UrlParts, text: string, base: UrlParts) => void}
 */
function resolve(url, text, base) {
  Object.assign(url, base, { query: text ? null : base.query });
  const isFile = url.scheme === "file";
  const relative = text.replace(/^\//, "");
  if (isFile && DRIVE.test(relative)) {
    setPath(url, relative);
  } else if (text[0] === "/") {
    setPath(url, relative, isFile && DRIVE.test(base.path[0]) ? [base.path[0]] : []);
  } else if (text) {
    setPath(url, text, removeLast(url, [...base.path]));
  }
}

/**
 * Returns null if the URL is invalid.
 * @type {(input: string, base?: UrlParts) => UrlParts | null}
 */
export function parseUrl(input, base) {
  let [start, end] = [0, input.length];
  while (input.charCodeAt(start) <= 32) start++;
  while (input.charCodeAt(end - 1) <= 32) end--;
  const [beforeFragment, fragment] = cut(removeBreaks(input.slice(start, end)), "#");
  const [beforeQuery, query] = cut(beforeFragment, "?");
  const prefix = /^[a-z][a-z\d+.-]*:/i.exec(beforeQuery)?.[0] ?? "";
  const scheme = prefix ? prefix.slice(0, -1).toLowerCase() : base?.scheme;
  if (!scheme) return null;
  if (prefix && !(isSpecial(scheme) && scheme === base?.scheme)) base = undefined;

  /** @type {UrlParts} */
  const url = { scheme, username: "", password: "", host: null, port: "", path: [], query, fragment };
  const text = fixSlashes(url, beforeQuery.slice(prefix.length));
  if (typeof base?.path === "string") {
    if (beforeFragment || fragment === null) return null;
    Object.assign(url, base);
  } else if (text.startsWith("//") || (!base && DEFAULT_PORTS.has(scheme))) {
    if (!trySetAuthorityAndPath(url, text.replace(/^\/\//, ""))) return null;
  } else if (base) {
    resolve(url, text, base);
  } else if (scheme === "file" || text[0] === "/") {
    if (scheme === "file") url.host = "";
    setPath(url, text.replace(/^\//, ""));
  } else {
    url.path = percentEncode(text, OPAQUE).replace(/ $/, "%20");
  }
  if (query !== null) url.query = encodeQuery(url, query);
  url.fragment = fragment && percentEncode(fragment, FRAGMENT);
  return url;
}

/** @type {(url: UrlParts) => string} */
export const formatHost = ({ host, port }) => (port ? `${host}:${port}` : (host ?? ""));

/** @type {(url: UrlParts) => string} */
export const formatPath = ({ path }) => (typeof path === "string" ? path : ["", ...path].join("/"));

/** @type {(url: UrlParts) => string} */
export function formatUrl(url) {
  const path = formatPath(url);
  const user = url.password ? `${url.username}:${url.password}` : url.username;
  let text = `${url.scheme}:`;
  if (url.host !== null) text += `//${user && `${user}@`}${formatHost(url)}`;
  else if (path.startsWith("//")) text += "/.";
  text += path;
  if (url.query !== null) text += `?${url.query}`;
  return url.fragment === null ? text : `${text}#${url.fragment}`;
}

import { formEncode, percentDecode } from "./percent.js";
import { brand, isObject, makeIterable, requireArguments, toPairs, toText } from "./webidl.js";

/** @typedef {{ name: string, value: string }} Parameter */

/**
 * Replaces the parameters with those of a URL's query, and reports later changes to the URL.
 * @type {(params: URLSearchParams, query: string, onChange: () => void) => void}
 */
export let connect;

/** @type {(query: string) => Parameter[]} */
function parse(query) {
  const fields = query.replaceAll("+", " ").split("&");
  return fields.filter(Boolean).map((field) => {
    const name = field.split("=", 1)[0];
    return { name: percentDecode(name), value: percentDecode(field.slice(name.length + 1)) };
  });
}

/** @type {(name: unknown, value: unknown) => Parameter} */
const toParameter = (name, value) => ({ name: toText(name), value: toText(value) });

/** @type {(name: unknown, value?: unknown) => (item: Parameter) => boolean} */
function matcher(name, value) {
  const wanted = toParameter(name, value);
  return (item) => item.name === wanted.name && (value === undefined || item.value === wanted.value);
}

export class URLSearchParams {
  #list;
  /** @type {(() => void) | undefined} */
  #onChange;

  static {
    connect = (params, query, onChange) => {
      params.#list = parse(query);
      params.#onChange = onChange;
    };
  }

  /** @param {unknown} init */
  constructor(init = "") {
    this.#list = isObject(init)
      ? toPairs(init, "URLSearchParams").map(([name, value]) => toParameter(name, value))
      : parse(toText(init).replace(/^\?/, ""));
  }

  get size() {
    return this.#list.length;
  }

  /** @type {(name: string, value: string) => void} */
  append(name, value) {
    requireArguments(arguments.length, 2, "URLSearchParams.append()");
    this.#list.push(toParameter(name, value));
    this.#onChange?.();
  }

  /** @type {(name: string, value: string) => void} */
  set(name, value) {
    requireArguments(arguments.length, 2, "URLSearchParams.set()");
    const added = toParameter(name, value);
    const first = this.#list.findIndex((item) => item.name === added.name);
    if (first < 0) this.#list.push(added);
    else this.#list = this.#list.filter((item) => item.name !== added.name).toSpliced(first, 0, added);
    this.#onChange?.();
  }

  /** @type {(name: string, value?: string) => void} */
  delete(name, value) {
    requireArguments(arguments.length, 1, "URLSearchParams.delete()");
    const matches = matcher(name, value);
    this.#list = this.#list.filter((item) => !matches(item));
    this.#onChange?.();
  }

  /** @param {string} name */
  get(name) {
    requireArguments(arguments.length, 1, "URLSearchParams.get()");
    return this.#list.find(matcher(name))?.value ?? null;
  }

  /** @param {string} name */
  getAll(name) {
    requireArguments(arguments.length, 1, "URLSearchParams.getAll()");
    return this.#list.filter(matcher(name)).map((item) => item.value);
  }

  /** @type {(name: string, value?: string) => boolean} */
  has(name, value) {
    requireArguments(arguments.length, 1, "URLSearchParams.has()");
    return this.#list.some(matcher(name, value));
  }

  sort() {
    this.#list.sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)));
    this.#onChange?.();
  }

  /** @returns {Generator<[string, string]>} */
  *entries() {
    for (let i = 0; i < this.#list.length; i++) yield [this.#list[i].name, this.#list[i].value];
  }

  toString() {
    return this.#list.map((item) => `${formEncode(item.name)}=${formEncode(item.value)}`).join("&");
  }
}

brand(URLSearchParams);
makeIterable(URLSearchParams);

import { signal } from '@preact/signals';

/**
 * The current location, parsed from the part of the URL after `#`. The host therefore serves the
 * page at a single path.
 */
export interface Route {
  path: string[];
  query: URLSearchParams;
}

function parse(hash: string): Route {
  const [path = '', query = ''] = hash.replace(/^#\/?/, '').split('?', 2);
  return {
    path: path.split('/').filter(Boolean).map(decode),
    query: new URLSearchParams(query),
  };
}

function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export const route = signal<Route>(parse(location.hash));
addEventListener('hashchange', () => (route.value = parse(location.hash)));

export type Filters = Record<string, string | undefined>;

/** Returns the URL of a view. The current tenant stays, unless the filters name another. */
export function href(path: string[], filters: Filters = {}): string {
  const query = new URLSearchParams();
  for (const [name, value] of Object.entries({
    tenant: route.value.query.get('tenant'),
    ...filters,
  })) {
    if (value) {
      query.set(name, value);
    }
  }
  const text = query.toString();
  return `#/${path.map(encodeURIComponent).join('/')}${text ? `?${text}` : ''}`;
}

export function go(to: string): void {
  location.hash = to;
}

/**
 * Changes the filters in the URL, so that the view can be linked to. The history entry is replaced,
 * so that "back" leaves the view.
 */
export function filter(changes: Filters): void {
  const all = { ...Object.fromEntries(route.value.query), ...changes };
  history.replaceState(null, '', href(route.value.path, all));
  route.value = parse(location.hash);
}

export const query = (name: string): string => route.value.query.get(name) ?? '';

/** Returns the filters for a function that was selected as `app/function` or by its name. */
export function functionFilter(chosen: string): Filters {
  const slash = chosen.indexOf('/');
  return slash < 0
    ? { function: chosen }
    : { app: chosen.slice(0, slash), function: chosen.slice(slash + 1) };
}

/** Returns the URL of a function's page. */
export function functionHref(address: string): string {
  const [app = '', name = ''] = address.split('/', 2);
  return href(['apps', app, name]);
}

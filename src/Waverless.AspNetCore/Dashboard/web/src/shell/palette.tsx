import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import { get } from '../api/client';
import type { AppList, FunctionList } from '../api/types';
import { functionHref, go, href } from '../router';
import { turnTheme } from '../ui/colors';
import { Dialog } from '../ui/dialog';
import { Icon, type IconName } from '../ui/icon';
import { views } from '../views';
import { openHelp } from './help';

const isOpen = signal(false);

export const openPalette = (): void => {
  isOpen.value = true;
};

interface Item {
  id: string;
  icon: IconName;
  text: string;
  note: string;
  run: () => void;
}

const foundMax = 8;
const typingPauseMs = 120;

const fixed: Item[] = [
  ...views.map((view) => ({
    id: `view-${view.path}`,
    icon: view.icon,
    text: view.name,
    note: `g ${view.key}`,
    run: () => go(href([view.path])),
  })),
  { id: 'colours', icon: 'sun', text: 'Change the colours', note: 'Shift T', run: turnTheme },
  { id: 'keys', icon: 'key', text: 'Keyboard shortcuts', note: '?', run: openHelp },
];

async function search(text: string, signal: AbortSignal): Promise<Item[]> {
  const filters = { text, limit: foundMax };
  const [apps, functions] = await Promise.all([
    get<AppList>('apps', filters, signal),
    get<FunctionList>('functions', filters, signal),
  ]);
  return [
    ...apps.apps.map(({ app }) => ({
      id: `app-${app}`,
      icon: 'apps' as const,
      text: app,
      note: 'app',
      run: () => go(href(['apps', app])),
    })),
    ...functions.functions.map((found) => ({
      id: `function-${found.function}`,
      icon: 'play' as const,
      text: found.function,
      note: 'function',
      run: () => go(functionHref(found.function)),
    })),
  ];
}

export function Palette() {
  return isOpen.value ? <Open /> : null;
}

function Open() {
  const [text, setText] = useState('');
  const [found, setFound] = useState<Item[]>([]);
  const [chosen, setChosen] = useState(0);
  useEffect(() => {
    const stop = new AbortController();
    const timer = setTimeout(() => {
      // If the search fails, only views and actions are offered, which do not depend on the node.
      search(text, stop.signal).then(setFound, () => undefined);
    }, typingPauseMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text]);

  const words = text.toLowerCase();
  const items = [...fixed.filter((item) => item.text.toLowerCase().includes(words)), ...found];
  const at = Math.min(chosen, items.length - 1);
  const close = () => (isOpen.value = false);
  const run = (item: Item | undefined) => {
    close();
    item?.run();
  };
  const press = (event: KeyboardEvent) => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (step) {
      event.preventDefault();
      setChosen((at + step + items.length) % items.length);
    } else if (event.key === 'Enter') {
      event.preventDefault();
      run(items[at]);
    }
  };
  return (
    <Dialog title="Find" onClose={close} class="palette">
      <input
        class="palette-input"
        role="combobox"
        aria-label="Find a view, an app, a function or an action"
        aria-expanded="true"
        aria-controls="palette-items"
        aria-activedescendant={items[at]?.id}
        placeholder="Find a view, an app, a function …"
        spellcheck={false}
        value={text}
        onInput={(event) => (setText(event.currentTarget.value), setChosen(0))}
        onKeyDown={press}
      />
      <ul id="palette-items" role="listbox" aria-label="Results">
        {items.map((item, index) => (
          <li
            key={item.id}
            id={item.id}
            role="option"
            aria-selected={index === at}
            ref={(element) => {
              if (index === at) {
                element?.scrollIntoView({ block: 'nearest' });
              }
            }}
            onClick={() => run(item)}
          >
            <Icon name={item.icon} />
            <span>{item.text}</span>
            <span class="muted">{item.note}</span>
          </li>
        ))}
      </ul>
      {items.length === 0 && <p class="palette-none muted">No results</p>}
    </Dialog>
  );
}

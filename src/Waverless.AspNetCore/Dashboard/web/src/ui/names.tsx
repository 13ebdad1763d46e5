import { useEffect, useLayoutEffect, useId, useState } from 'preact/hooks';
import { get } from '../api/client';
import type { AppList, FunctionList } from '../api/types';

const offeredMax = 12;
const typingPauseMs = 120;

type Find = (text: string, signal: AbortSignal) => Promise<string[]>;

const findApps: Find = async (text, signal) => {
  const page = await get<AppList>('apps', { text, limit: offeredMax }, signal);
  return page.apps.map(({ app }) => app);
};

const findFunctions =
  (app: string): Find =>
  async (text, signal) => {
    const filters = { app, text, limit: offeredMax };
    const page = await get<FunctionList>('functions', filters, signal);
    return page.functions.map((found) => found.function);
  };

interface Props {
  value: string;
  onChange: (value: string) => void;
}

/**
 * Filter for an app. Only complete names are valid, so names that contain the typed text are
 * suggested.
 */
export const AppField = (props: Props) => <NameField label="App" find={findApps} {...props} />;

/** Filter for a function, as `app/function`, or by its name if an app is selected. */
export const FunctionField = ({ app, ...props }: Props & { app: string }) => (
  <NameField label="Function" find={findFunctions(app)} {...props} />
);

function NameField({ label, value, onChange, find }: Props & { label: string; find: Find }) {
  const [text, setText] = useState(value);
  const [offered, setOffered] = useState<string[]>([]);
  const [isAsked, setAsked] = useState(false);
  const list = useId();
  useLayoutEffect(() => setText(value), [value]);
  useEffect(() => {
    if (!isAsked) {
      return undefined;
    }
    const stop = new AbortController();
    const timer = setTimeout(() => {
      // Without suggestions, the field accepts any text.
      find(text, stop.signal).then(setOffered, () => undefined);
    }, typingPauseMs);
    return () => {
      clearTimeout(timer);
      stop.abort();
    };
  }, [text, isAsked]);
  const type = (typed: string) => {
    setText(typed);
    if (typed === '' || offered.includes(typed)) {
      onChange(typed);
    }
  };
  return (
    <>
      <input
        type="search"
        class="field"
        aria-label={label}
        placeholder={label}
        list={list}
        value={text}
        spellcheck={false}
        autocomplete="off"
        onFocus={() => setAsked(true)}
        onInput={(event) => type(event.currentTarget.value)}
        onChange={(event) => onChange(event.currentTarget.value.trim())}
      />
      <datalist id={list}>
        {offered.map((name) => (
          <option key={name} value={name} />
        ))}
      </datalist>
    </>
  );
}

import type { Ref } from 'preact';
import { hasKey, signOut } from '../api/client';
import { freshness } from '../api/live';
import { filter, href, route } from '../router';
import { Button } from '../ui/basics';
import { theme, turnTheme } from '../ui/colors';
import { SearchField } from '../ui/fields';
import { Icon } from '../ui/icon';
import type { View } from '../views';
import { hasTenants, tenant } from '../ui/tenant';
import { menuOpen } from './menu';
import { openPalette } from './palette';
import { RightsButton } from './rights';

const icons = { system: 'system', light: 'sun', dark: 'moon' } as const;

export function TopBar(props: { view: View | undefined; heading: Ref<HTMLHeadingElement> }) {
  const { path } = route.value;
  const below = path.slice(1);
  return (
    <header class="topbar">
      <Button kind="plain" icon="menu" label="Menu" onClick={() => (menuOpen.value = true)} />
      <h1 ref={props.heading} tabIndex={-1}>
        {below.length > 0 && props.view ? (
          <a href={href([props.view.path])}>{props.view.name}</a>
        ) : (
          (props.view?.name ?? 'Not found')
        )}
        {below.map((name, index) => (
          <span key={name + index}>
            <i aria-hidden="true">/</i>
            {index < below.length - 1 ? (
              <a href={href(path.slice(0, index + 2))}>{name}</a>
            ) : (
              shortened(name)
            )}
          </span>
        ))}
      </h1>
      {hasTenants() && props.view?.hasTenants && (
        <SearchField
          label="Tenant"
          hint="All tenants"
          value={tenant()}
          onChange={(value) => filter({ tenant: value, id: undefined, key: undefined })}
        />
      )}
      <RightsButton />
      <Freshness />
      <button type="button" class="find" aria-keyshortcuts="Control+K Meta+K" onClick={openPalette}>
        <Icon name="search" />
        <span>Find</span>
        <kbd>Ctrl K</kbd>
      </button>
      <Button
        kind="plain"
        icon={icons[theme.value]}
        label={`Colours: ${theme.value}`}
        onClick={turnTheme}
      />
      {hasKey() && <Button kind="plain" icon="key" label="Sign out" onClick={signOut} />}
    </header>
  );
}

const idShownMax = 10;

/** Shortens a trace id to its first digits, which are enough to distinguish traces. */
const shortened = (name: string): string =>
  /^[0-9a-f]{32}$/.test(name) ? name.slice(0, idShownMax) : name;

/** Shows whether the data is live or stale. */
function Freshness() {
  const state = freshness.value;
  const text = { connecting: 'Connecting', live: 'Live', stale: 'Stale' }[state];
  return (
    <span class={`freshness ${state}`} role="status">
      <i aria-hidden="true" />
      {text}
    </span>
  );
}

import { signal } from '@preact/signals';
import { overview } from '../api/live';
import { session } from '../api/session';
import { href } from '../router';
import { Button } from '../ui/basics';
import { Icon } from '../ui/icon';
import { views, type View } from '../views';

/** Whether the menu is open. Used only on narrow screens. */
export const menuOpen = signal(false);

const groups = ['Watch', 'Run', 'Measure'] as const;

export function Menu({ current }: { current: View | undefined }) {
  const here = session.value!;
  return (
    <nav aria-label="Views" class={`menu ${menuOpen.value ? 'open' : ''}`}>
      <div class="brand">
        <svg viewBox="0 0 32 20" width="30" height="19" aria-hidden="true">
          <path d="M2 10c2.6 0 2.8-7 5.4-7s2.8 14 5.4 14 2.8-7 5.4-7H30" />
        </svg>
        <strong>Waverless</strong>
        <Button
          kind="plain"
          icon="close"
          label="Close the menu"
          onClick={() => (menuOpen.value = false)}
        />
      </div>
      <div>
        {groups.map((group) => (
          <ul key={group} aria-label={group}>
            {views
              .filter((view) => view.group === group && (view.path !== 'tenants' || here.tenancy))
              .map((view) => (
                <li key={view.path}>
                  <a href={href([view.path])} aria-current={view === current ? 'page' : undefined}>
                    <Icon name={view.icon} />
                    {view.name}
                    <Waiting path={view.path} />
                  </a>
                </li>
              ))}
          </ul>
        ))}
      </div>
      <p class="menu-foot muted">
        Node {here.node}, version {here.version}
        <br />
        {here.name === 'loopback' ? 'This machine' : here.name}, role {here.role}
      </p>
    </nav>
  );
}

/** Largest number that fits beside a name. */
const shownMax = 999;

/** Number of dead letters and parked events that need the operator's attention. */
function Waiting({ path }: { path: string }) {
  const now = overview.value;
  const waiting = path === 'deadletters' && now ? now.deadLetters + now.parked : 0;
  return waiting > 0 ? (
    <span class="waiting" aria-label={`${waiting} waiting`}>
      {waiting > shownMax ? `${shownMax}+` : waiting}
    </span>
  ) : null;
}

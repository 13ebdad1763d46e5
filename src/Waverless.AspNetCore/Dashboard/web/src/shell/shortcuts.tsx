import { useLayoutEffect } from 'preact/hooks';
import { go, href } from '../router';
import { turnTheme } from '../ui/colors';
import { views } from '../views';
import { openHelp } from './help';
import { openPalette } from './palette';

const secondKeyMs = 1_200;

const isTyping = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && target.closest('input, textarea, select, dialog') !== null;

/**
 * Registers the keyboard shortcuts of the page. They are disabled while the user types in a field.
 */
export function useShortcuts(): void {
  // Runs before the first paint, so that no key is lost once the page is visible.
  useLayoutEffect(() => {
    let wentAt = -Infinity;
    const press = (event: KeyboardEvent) => {
      if (event.key.toLowerCase() === 'k' && (event.ctrlKey || event.metaKey)) {
        event.preventDefault();
        openPalette();
        return;
      }
      if (event.ctrlKey || event.metaKey || event.altKey || isTyping(event.target)) {
        return;
      }
      const view = views.find((candidate) => candidate.key === event.key);
      if (event.timeStamp - wentAt < secondKeyMs && view) {
        wentAt = -Infinity;
        go(href([view.path]));
      } else if (event.key === 'g') {
        wentAt = event.timeStamp;
      } else if (event.key === '/') {
        const search = document.querySelector<HTMLInputElement>('main input[type=search]');
        event.preventDefault();
        search ? search.focus() : openPalette();
      } else if (event.key === '?') {
        openHelp();
      } else if (event.key === 'T') {
        turnTheme();
      }
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  }, []);
}

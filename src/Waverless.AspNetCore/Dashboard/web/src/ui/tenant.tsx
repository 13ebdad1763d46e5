import { session } from '../api/session';
import { none } from '../format';
import { href, query } from '../router';
import type { Column } from './table';

/** Returns whether the host has tenants, and the app too if one is given. */
export const hasTenants = (app = ''): boolean =>
  session.value?.tenancy?.except.includes(app) === false;

/** The tenant of the filter. Empty for all tenants. A change creates the view again. */
export const tenant = (): string => (hasTenants() ? query('tenant') : '');

/** Returns the filters that have a value, together with the tenant. */
export const filtersOf = (values: string[][]): Record<string, string> =>
  Object.fromEntries([...values, ['tenant', tenant()]].filter(([, value]) => value));

/** Adds the column of tenants if the host has tenants. */
export const withTenant = <T extends { tenant?: string }>(columns: Column<T>[]): Column<T>[] =>
  hasTenants()
    ? columns.toSpliced(1, 0, {
        head: 'Tenant',
        width: '110px',
        cell: ({ tenant }) =>
          tenant === undefined ? (
            none
          ) : (
            <a href={href(['tenants'], { tenant })} onClick={(event) => event.stopPropagation()}>
              {tenant}
            </a>
          ),
      })
    : columns;

import { filter, functionFilter, query } from '../router';
import { AppField, FunctionField } from '../ui/names';
import { tenant } from '../ui/tenant';
import { LogLines } from './loglines';

export default function LogsView() {
  const app = query('app');
  const name = query('function');
  return (
    <LogLines filters={{ app, function: name, tenant: tenant() }}>
      <AppField value={app} onChange={(value) => filter({ app: value })} />
      <FunctionField app={app} value={name} onChange={(value) => filter(functionFilter(value))} />
    </LogLines>
  );
}

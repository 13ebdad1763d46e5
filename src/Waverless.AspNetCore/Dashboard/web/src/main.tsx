import { render } from 'preact';
import './styles/base.css';
import './styles/shell.css';
import './styles/controls.css';
import './styles/data.css';
import './styles/views.css';
import './styles/scripts.css';
import { App } from './app';

render(<App />, document.body);

import './src/globals.js';

export * from './platform.js';
export { app } from './src/app.js';
export { Response } from './src/http.js';

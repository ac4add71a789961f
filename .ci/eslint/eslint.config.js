import js from '@eslint/js';
import globals from 'globals';

// The web UI runs in a browser. Its tests run in Node.js, and pass functions to the browser.
export default [
    js.configs.recommended,
    { languageOptions: { globals: globals.browser } },
    { ignores: ['src/**'], languageOptions: { globals: globals.node } },
];

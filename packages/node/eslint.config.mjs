// The rules that packages/check-js applies. It copies this file beside the installed ESLint.

import js from '@eslint/js';
import globals from 'globals';

export default [
  js.configs.recommended,
  { languageOptions: { globals: globals.node }, rules: { eqeqeq: 'error', 'no-shadow': 'error', 'prefer-const': 'error' } },
  { files: ['packages/node/main.js'], languageOptions: { ecmaVersion: 2015 } },
];

// The rules that ESLint recommends. The tests run in Node.js, and hand some functions to the browser.
'use strict';
const { configs } = require('@eslint/js');
const globals = require('globals');

module.exports = [
    configs.recommended,
    { languageOptions: { sourceType: 'commonjs', globals: { ...globals.node, ...globals.browser } } },
];

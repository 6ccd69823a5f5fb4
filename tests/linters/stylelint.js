// The rules that stylelint recommends, but for one: it compares selectors that never match the same element.
'use strict';

module.exports = { extends: 'stylelint-config-recommended', rules: { 'no-descending-specificity': null } };

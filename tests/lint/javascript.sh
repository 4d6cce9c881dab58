#!/bin/bash
# Check every JavaScript file with the recommended rules of ESLint.
set -u
eslint=$(tests/real/install eslint) || { echo "SKIP: $eslint"; exit 77; }
mapfile -t files < <(tests/lint/files '*.js' '*.mjs' '*.cjs')
[ ${#files[@]} -gt 0 ] || { echo "FAIL: found no JavaScript files"; exit 1; }
NODE_PATH=$eslint/node_modules "$eslint/node" \
    "$eslint/node_modules/eslint/bin/eslint.js" --max-warnings 0 \
    --config tests/lint/eslint.config.cjs "${files[@]}" || exit 1
echo "${#files[@]} JavaScript files are clean"

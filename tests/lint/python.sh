#!/bin/bash
# Check every Python file with flake8.
set -u
command -v flake8 >/dev/null || { echo "SKIP: flake8 is missing"; exit 77; }
files=()
while read -r file; do
	read -r line <"$file"
	[[ $file = *.py || $line = '#!'*python* ]] && files+=("$file")
done < <(tests/lint/files)
[ ${#files[@]} -gt 0 ] || { echo "FAIL: found no Python files"; exit 1; }
flake8 --jobs 1 --max-line-length 80 "${files[@]}" || exit 1
echo "${#files[@]} Python files are clean"

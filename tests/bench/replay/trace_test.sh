#!/bin/bash
# trace_test.sh BENCH-REPLAY: check that traces are read correctly in the forms
# in which editors, spreadsheets and libraries save them, or else refused.
set -eu
replay=$1
file=$(mktemp)
trap 'rm -f "$file"' EXIT

# parse SED-SCRIPT: print the requests of the edited $sample, or the error.
parse() {
	sed -E "$1" <<<"$sample" >"$file"
	"$replay" -p "${options[@]}" "$file" 1 2>&1
}

# reads WHAT SED-SCRIPT: the requests are those in $expected.
reads() {
	local got
	got=$(parse "$2") && [ "$got" = "$expected" ] ||
	    { printf 'FAIL: %s:\n%s\n' "$1" "$got"; exit 1; }
}

# refuses WHAT SED-SCRIPT MESSAGE
refuses() {
	local got
	! got=$(parse "$2") && [[ $got = *"$file$3"* ]] ||
	    { printf 'FAIL: %s:\n%s\n' "$1" "$got"; exit 1; }
}

reads_any_text_file() {
	reads 'the sample' ''
	reads 'CRLF' 's/$/\r/'
	reads 'a byte order mark' '1s/^/\xef\xbb\xbf/'
	reads 'empty lines' 'G'
	reads 'spaces' 's/,/ , /g'
	refuses 'an empty file' 'd' ': expected two requests'
}

options=()
sample='TIMESTAMP,ContextTokens,GeneratedTokens
2023-11-16 23:59:59.7500000,374,44
2023-11-17 00:00:01.0000000,600,109
2023-11-17 00:00:02.5000000,12,0'
expected='0.0 374 44 3 3
1250.0 600 109 2 2,1
2750.0 12 1 0 0'
reads_any_text_file
reads 'ISO 8601' 's/ (.{16})/T\1Z/'
reads 'a time zone' 's/ .{16}/&+00:00/'
reads 'whole seconds' 's/\.0+//'
reads 'quotes' 's/[^,]+/"&"/g'
reads 'semicolons' 's/,/;/g'
reads 'tabs' 's/,/\t/g'
reads 'lower case' '1s/.*/\L&/'
reads 'other columns' 's/(.*),(.*),(.*)/,\3,note,\1,\2/'
reads 'an empty first column and tabs' 's/^/,/; s/,/\t/g'
reads 'an empty row' '$a,,'
reads 'decimal points' '2,$s/$/.0/'
refuses 'a local date' 's|2023-11-17|17/11/2023|' ':3: expected a TIMESTAMP'
refuses 'a missing count' 's/,109/,/' ':3: expected a TIMESTAMP'
refuses 'a negative count' 's/600/-600/' ':3: expected a TIMESTAMP'
refuses 'NaN' 's/600/NaN/' ':3: expected a TIMESTAMP'
refuses 'a missing column' 's/,[^,]*$//' ':1: expected a CSV header'

sample='{"timestamp":1000,"input_length":700,"output_length":5,"hash_ids":[7,8]}
{"timestamp":1500,"input_length":1100,"output_length":6,"hash_ids":[7,8,90]}
{"timestamp":4000,"input_length":513,"output_length":7,"hash_ids":[7,20]}'
expected='0.0 700 5 1 0,1
500.0 1100 6 3 0,1,3
3000.0 513 7 2 0,2'
reads_any_text_file
reads 'decimal points' 's/[0-9]+/&.0/g'
reads 'lines out of order' '2{h;d};3G'
reads 'other members' 's/\{/{"type":"text",/'
refuses 'an ID that is text' 's/90/"90"/' ':2: expected'
refuses 'an ID with a fraction' 's/90/90.5/' ':2: expected'
refuses 'IDs that are no list' 's/\[7,20\]/7/' ':3: expected'
refuses 'a truncated line' '3s/.{9}$//' ':3: expected'
refuses 'a huge prompt' 's/700/1e9/' ':1: expected'

# Two windows of two requests overlap in a trace of three.
options=(-n 2 -W 2 -w 2)
expected=$(tail -n 2 <<<"$expected")
reads 'the last window' ''
echo 'All traces were read or refused as expected.'

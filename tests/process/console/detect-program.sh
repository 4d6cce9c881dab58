#!/bin/bash
# drover-detect reads a table in any common format, or explains what is wrong.
. "$(dirname "$0")/../lib/library.sh"
cd "$work" || fail "no $work"

# Generate three days from 2026-01-12 with a row every five minutes.  On the
# last day, the load is far too high from 02:00 to 02:15.
awk 'BEGIN {
	print "time,load,bytes,sent_total"
	for (i = 0; i < 864; i++) {
		noise = (noise * 75 + 74) % 65537
		printf "%d,%.2f,%d,%d\n", 1768176000 + 300 * i,
		    20 + noise % 400 / 100 + (i >= 600 && i < 603) * 60,
		    900 + noise % 211, sent += 3000 + noise % 97
	}
}' >plain.csv

detect() { "$bin/drover-detect" "$@"; }

detect <plain.csv >expected
finds -F -e '-: 3 metrics, 864 rows from 2026-01-12T00:00:00Z' <expected ||
    fail "wrong heading: $(cat expected)"
grep -A1 '^2026-01-14T02:00:00Z to' expected |
    finds -E '%  load: 8[0-9.]+, usually 2[0-9.]+$' ||
    fail "the high load is not reported: $(cat expected)"
scaled() {
	awk -F, -v by="$1" 'NR == 1 { print "time,load" }
	    NR > 1 { printf "%d,%.0f\n", $1, $2 * by }' plain.csv | detect
}
output_has 'load: 8[0-9]*, usually 2[0-9]*$' scaled 1e3 ||
    fail "wrong format for thousands"
output_has 'load: 8[.0-9]*G, usually 2[.0-9]*G$' scaled 1e8 ||
    fail "wrong format for billions"
detect -s <plain.csv >scores
[ "$(wc -l <scores)" = 865 ] || fail "expected one line for each row"
finds -E '^-,1768356000,[0-9.]+,1$' <scores || fail "no alarm in the scores"
output_has '^0 alarms in 3.0 days' detect --bar 50 plain.csv ||
    fail "--bar has no effect"
[ "$(detect -s --bar 0.1 plain.csv | grep -c ',1$')" -gt \
    "$(grep -c ',1$' scores)" ] || fail "a --bar below 1 has no effect"
output_has ': 2 metrics' detect -x 'LO*' plain.csv ||
    fail "--exclude has no effect"
output_has '^not enough data' detect <(head -n 100 plain.csv) ||
    fail "a short file is not reported"

# same WHAT [OPTION ...]: the table on standard input must produce the reference
# scores.
same() {
	detect -s "${@:2}" 2>said | cmp -s - scores || fail "$1: $(cat said)"
}

# dated FORMAT [ZONE]: print the table with timestamps in that format.
dated() {
	tail -n +2 plain.csv | sed 's/,.*//; s/^/@/' |
	    LC_ALL=C TZ=${2:-UTC} date -f - "+$1" | sed '1i time' |
	    paste -d, - <(cut -d, -f2- plain.csv)
}

sed '1s/^/\xef\xbb\xbf/; s/$/\r/' plain.csv | same "BOM and CRLF"
tr '\n' '\r' <plain.csv | same "CR"
tr ,. ';,' <plain.csv | same "semicolons and decimal commas"
tr , '\t' <plain.csv | same "tabs"
sed 's/[^,]*/" & "/g' plain.csv | same "quotes"
sed -E 's/,1([0-9]{3}),/,"1,\1",/' plain.csv | same "thousands"
sed -E '2,$s/,/000,/' plain.csv | same "milliseconds"
sed '1s/^/Report,,\n\n# a, b, c, d, e\n/; $a Sum,1,2,3' plain.csv |
    same "title and sums"
sed '1s/$/,host/; 2,$s/$/,"n1, rack 2"/' plain.csv | same "a column of text"
awk -F, -v OFS=, '{ $1 = $1 (NR > 1 ? ",192.168.178.101" : ",host") }
    NR > 1 && NR % 9 { $2 = $2 "0" } 1' plain.csv | same "an IP address"
sed '400i time,load,bytes,sent_total' plain.csv | same "joined files"
sed '400i time,load,bytes,sent_total' plain.csv |
    sed 's/^time/\xef\xbb\xbf&/' | same "joined files with a BOM each"
(head -n 1 plain.csv; tail -n +2 plain.csv | tac) | same "newest first"
(cat plain.csv; printf 176843) | same "a last line that is cut short"
tail -n +2 plain.csv | same "no header" -c '#4'
sed '1d; 2s/[0-9]*$//' plain.csv | detect 2>&1 | finds '3 metrics, 864 rows' ||
    fail "a missing value in the first row hides a column"
sed '1s/_total//' plain.csv | same "--counter" -c sent
sed -E 's/([^,]*),(.*)/\2,\1/; 1s/time/at/' plain.csv | same "--time" -t at
dated '%FT%T.000Z' | same "ISO"
dated '%FT%T%:z' XXX-5:30 | same "a zone"
dated '%d.%m.%Y %H:%M' | same "dots"
dated '%m/%d/%y %I:%M %p' | same "month first"
dated '%F,%T' | sed '1s/^/date,/' | same "date and time apart"
awk -F, -v OFS=, 'NR > 1 { $1 = sprintf("%.7f", $1 / 86400 + 25569) } 1' \
    plain.csv | same "days of a spreadsheet"

sed -E '2,$s/,([^,]*),([^,]*)/, \1 W, \2 MiB/' plain.csv | same "units"
awk -F, -v OFS=, 'NR > 1 { $3 = $3 < 1000 ? $3 " ms" : $3 / 1000 " s" } 1' \
    plain.csv | same "units that change"
sed '1s/_total/_total{job=a}/' plain.csv | same "a counter with labels"

# two HEADER FORMAT: print two series whose loads swap from 02:00 to 02:15, so
# that their mean stays the same.  FORMAT takes a time, a number and a load.
two() {
	awk -F, -v header="$1" -v format="$2\n" 'NR == 1 { print header }
	    NR > 1 { for (i = 0; i < 2; i++)
		printf format, $1, i, i ? 100 - $2 : $2, i }' plain.csv
}

# apart NAME: the table on standard input has an alarm for that series.
apart() {
	detect >shown 2>&1
	grep -A2 '^2026-01-14T02:00:00Z to' shown | finds -F "  $1: 8" ||
	    fail "the series $1 is not kept apart: $(cat shown)"
}

two 'timestamp, index, power [W]' '%d.12%d, %.2f W, %d' |
    sed -E '2,$s/, (.*), (.*)/, \2, \1/' | apart 'power [W]{index=0}'
two '# hostname;timestamp;CPU;%user' 'n1;%d;%d;%.2f%.0s' |
    sed '9a n1;1768177000;LINUX-RESTART (2 CPU)' | apart '%user{CPU=0}'
two 'Time,instance,Value' '%d,n%d,%.2f%.0s' | sort -s -t, -k2,2 |
    apart 'Value{instance=n0}'
two 'time,gpu,load' '%d,%d,%.2f%.0s' | awk -F, -v OFS=, '
    $2 == 0 && $3 > 50 { $3 = 22 } $2 == 1 { $3 = 100 - $3 } 1' |
    apart 'load{gpu=1}'
two 'time,host,load' '%d,192.168.178.10%d,%.3f%.0s' | sort -rs -t, -k2,2 |
    apart 'load{host=192.168.178.100}'
two 'time,rack,load' '%d,r%d,%.2f%.0s' | apart 'load{rack=r0}'
two 'timestamp, power' '%d.12%d, %.2f%.0s' | detect 2>&1 |
    finds '864 rows share their time' || fail "mixed series are not reported"
awk -F, '{ print $1 "," (NR > 1 ? int($2) : "cpu") }' plain.csv | detect |
    finds '%  cpu: 8' || fail "a metric named cpu is taken for a label"

sed -E '2,$s/,([^,]*),/,\1,-/' plain.csv | detect -s >scores
sed -E '2,$s/,([^,]*),/,\1,\xe2\x88\x92/; s/1([0-9]{3}),([0-9]*)$/1.\1,\2/' \
    plain.csv | sed 's/,/;/g; s/\./,/' | same "minus signs and thousands"

sed '5s/,[^,]*,/,,/' plain.csv | detect -s >scores
sed '5s/,[^,]*,/,oops,/' plain.csv | same "text for a number"
finds -F -e '-:5: "oops" is not a number' <said ||
    fail "a text value is not reported: $(cat said)"

# refused STATUS MESSAGE [ARGUMENT ...]
refused() {
	local status=0

	detect "${@:3}" >/dev/null 2>said || status=$?
	[ "$status" = "$1" ] && [ "$(wc -l <said)" = 1 ] &&
	    finds -F -e "$2" <said || fail "$2: $status, $(cat said)"
}

refused 64 'expected a number from 0.1 to 100' -b 0.05 plain.csv
refused 64 'no such option' --nothing
refused 66 'missing.csv: No such file' missing.csv plain.csv
refused 65 'cannot find rows' </dev/null
refused 65 'no column named "when"' -t when plain.csv
sed '400i time,load,free,used' plain.csv |
    refused 65 '-:400: a table with other'
printf 'Linux 6.1 (n1) \t01/12/26 \t_x86_64_\t(2 CPU)\n' | refused 65 'sadf -d'
echo '{"status":"success"}' | refused 65 'this is JSON'
gzip <plain.csv | refused 65 'decompress'
iconv -t UTF-16 <plain.csv | refused 65 '-:1: not UTF-8'
sed '3s/$/ \xb0C/' plain.csv | refused 65 '-:3: not UTF-8'
sed '9s/^[0-9]*/noon/' plain.csv | refused 65 '-:9: invalid timestamp "noon"'
sed '9s/\./,/' plain.csv | refused 65 '-:9: row has 5 cells but the table has 4'
sed '9s/,/,"/' plain.csv | refused 65 '-:9: unterminated quoted cell'
printf 't,x\n2026-02-28,1\n2026-02-30,1\n2026-03-01,1\n' |
    refused 65 'invalid timestamp "2026-02-30"'
printf 't,x\n01/02/2026,1\n' >either.csv
refused 65 'use --dates dmy or --dates mdy' either.csv
output_has 'from 2026-02-01T' detect -d dmy either.csv ||
    fail "--dates has no effect"

# Memory leaks from 20% to 100% in eight hours.  A healthy node stays at 40%.
awk 'BEGIN {
	print "time,leak,steady"
	for (i = 0; i <= 480; i++)
		printf "%d,%.2f,40\n", 1768176000 + 60 * i, 20 + i / 6
}' >leak.csv
detect --predict memory leak.csv >events
[ "$(sed 1d events | cut -d, -f2,4 | xargs)" = \
    "leak,fault leak,notify leak,alarm leak,full" ] ||
    fail "wrong events for a leak: $(cat events)"
awk -F, -v OFS=, 'NR > 20 { $1 -= 86400 } 1' leak.csv |
    detect --predict memory >events
[ "$(sed 1d events | cut -d, -f4 | xargs)" = "fault notify alarm full" ] ||
    fail "wrong events after a clock jump: $(cat events)"
# Growth in large steps is notified before its last step.
awk 'BEGIN {
	print "time,used"
	for (t = 0; t < 10000; t += 10) {
		step = t >= 7200 && (t - 7200) % 1000 < 20
		print 1768000000 + t "," 9 + (grown += 11.7 * step)
	}
}' >steps.csv
detect --predict memory steps.csv >events
finds ',notify,' <events || fail "no notification for steps: $(cat events)"
refused 64 'expected memory, gpu-memory' --predict swap leak.csv
refused 64 'cannot be combined' --predict disk --scores leak.csv
refused 65 'expected a percentage' --predict disk plain.csv

echo "labels that differ only after a thousand bytes are different series"
awk -F, -v long="$(printf 'x%.0s' {1..220})" '
    NR == 1 { print "time,job,name,device,instance,node,host,load"; next }
    { label = long (NR > 400) ","; labels = label label label label label }
    { print $1 "," labels "h1," $2; print $1 "," labels "h2," $2 }' \
    plain.csv >long.csv
output_has ' 4 metrics' detect long.csv ||
    fail "long labels were merged: $(detect long.csv 2>&1)"

sed '1s/load/lo\x1b[2Jad/' plain.csv | detect >shown
finds -F '[2Jad: ' <shown && ! finds $'\e' <shown ||
    fail "a name put an escape sequence on the terminal"

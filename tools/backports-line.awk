# Read a one-line-style sources.list(5) file, and print a backports entry with
# the options, mirror and components of the first deb line for the suite.
BEGIN { base = "^(" suite "|(old)*stable)/?$" }
$1 == "deb" {
	sub(/[ \t]+#.*/, "")
	i = 2
	if ($2 ~ /^\[/) {
		while (i <= NF && $i !~ /\]$/)
			i++
		i++
	}
	if ($(i + 1) ~ base && !found) {
		$(i + 1) = suite "-backports"
		print
		found = 1
	}
}

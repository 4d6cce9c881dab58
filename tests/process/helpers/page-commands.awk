# The commands of drover in the examples of a page, a line each: without prompts
# and without what they are piped into.
/^\.Bd -literal/ {
	shown = 1
	next
}
/^\.Ed/ {
	shown = 0
}
shown || /^\.Dl / || whole != "" {
	line = $0
	sub(/^\.Dl /, "", line)
	sub(/^[a-z0-9]*[#$] /, "", line)
	gsub(/\\\(dq/, "\"", line)
	gsub(/\\ /, " ", line)
	whole = whole line
	if (sub(/\\e$/, "", whole))
		next
	gsub(/\\e/, "\\", whole)
	sub(/ \| .*/, "", whole)
	sub(/[ \t]*#.*/, "", whole)
	if (whole ~ /^(droverctl|droverstat|drovergraph) /)
		print FILENAME ": " whole
	whole = ""
}

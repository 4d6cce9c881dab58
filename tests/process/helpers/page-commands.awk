# Print the drover commands in the examples of a manual page, one per line,
# without the shell prompt and the rest of the pipeline.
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

# Print the drover commands in the examples of a manual page, one per line,
# without the shell prompt and the rest of the pipeline.  With -v verbatim=1,
# keep the pipeline, omit the file name, and also print droverd and curl.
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
	# The page indents the next line, so a continuation also splits words.
	if (sub(/\\e$/, " ", whole))
		next
	gsub(/\\e/, "\\", whole)
	if (verbatim && whole ~ /^(drover(ctl|stat|graph|d)|curl) /)
		print whole
	sub(/ \| .*/, "", whole)
	sub(/[ \t]*#.*/, "", whole)
	if (!verbatim && whole ~ /^(droverctl|droverstat|drovergraph) /)
		print FILENAME ": " whole
	whole = ""
}

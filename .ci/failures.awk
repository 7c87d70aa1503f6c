# Of the output of "go test", with or without -v: what the failed tests said last.
/^=== (RUN|NAME|CONT) / { test = $3; failed = 0; next }
/^=== / { next }
/^time=[^ ]* level=(DEBUG|INFO|WARN) / { next } # the logs of parallel tests would push out the failure
/^ *--- FAIL: / {
	lines = split(said[$3], line, "\n")
	for (i = lines > 8 ? lines - 8 : 1; i < lines; i++) print line[i]
	print
	failed = 1
	next
}
/^ *--- / { failed = 0; next }
/^\t\tTest.* \([0-9hms]+\)$/ { print; next } # those that ran when the time was over
/^(ok|FAIL|panic:|fatal error:|WARNING: DATA RACE|\?)/ {
	if (!/^(ok|\?|FAIL$)/) print
	if (/^(ok|FAIL)\t/) { delete said; test = "" }
	failed = 0
	next
}
failed { print substr($0, 1, 300) }
test != "" { said[test] = said[test] substr($0, 1, 300) "\n" }

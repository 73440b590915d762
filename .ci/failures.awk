# Prints failures, each with the command that repeats it, and the counts of all tests. Reads for each suite a line "suite NAME
# STATUS ENVIRONMENT" and a JUnit report. gotestsum and Ginkgo write one element a line, with line breaks escaped.

function text(s) {
	gsub(/&#xA;/, "\n", s); gsub(/&#x9;/, "\t", s); gsub(/&#34;/, "\"", s); gsub(/&#39;/, "'", s)
	gsub(/&lt;/, "<", s); gsub(/&gt;/, ">", s); gsub(/&amp;/, "\\&", s)
	return s
}

function name() { sub(/.* name="/, ""); sub(/".*/, ""); return text($0) }

# pattern returns a regular expression that matches the text and can stand between single quotes.
function pattern(s) { gsub(/[][(){}*+?|^$\\']/, ".", s); return s }

function fail(title, body, command) {
	printf "\nFAIL  %s: %s\n%srepeat: %s%s\n", suite, title, body, environment, command
	failed++; explained = 1
}

# A suite can fail without a failed test: go vet, or a package that does not compile.
function finish(   line, body) {
	if (!status || explained) return
	log_end = "tail -n 50 build/reports/" suite ".log"
	while ((log_end | getline line) > 0) body = body line "\n"
	fail("the end of build/reports/" suite ".log", body, "make test SUITES=" suite)
}

/^suite / { finish(); suite = $2; status = $3; explained = 0; sub(/^suite [^ ]+ [^ ]+ /, ""); environment = $0 }

/<testsuite / { package = "./" name() }

/<testcase / {
	test = name()
	spec = sub(/^\[It\] /, "", test)
	setup = test ~ /^\[/ && !spec
	passed += !setup
}

/<skipped / { passed -= !setup; skipped += !/message="skipped"/ } # without a reason: excluded by its labels

/<(failure|error) / {
	passed -= !setup
	sub(/^[^>]*>/, ""); sub(/<\/.*/, "")
	body = text($0)
	gsub(/(=== [A-Z]+ |--- FAIL: )[^\n]*\n/, "", body)
	if (body !~ /[^ \n]/ || body ~ /failed on Ginkgo parallel process/) next # another failure has the reason
	if (spec) {
		sub(/ \[[^[]*\]$/, "", test) # labels
		command = "go run github.com/onsi/ginkgo/v2/ginkgo run --focus '" pattern(test) "' " package
	} else if (setup) command = "make test SUITES=" suite
	else {
		run = pattern(test); gsub("/", "$/^", run)
		command = "go test " package " -run '^" run "$' -count=1"
	}
	fail(package " " test, body, command)
}

END {
	finish()
	printf "\n%d passed, %d failed%s\n", passed, failed, skipped ? ", " skipped " skipped" : ""
}

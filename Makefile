# muster: see README.md. "make" shows what there is.

# The version of the sources. VERSION gives the programs another one.
RELEASE ?= $(shell cat internal/build/VERSION)
VERSION ?=
COMMIT  ?= $(shell git describe --always --abbrev=40 --dirty --exclude='*' 2>/dev/null)
LDFLAGS  = -s -w -X muster/internal/build.version=$(VERSION) -X muster/internal/build.commit=$(COMMIT)
# Static, and the same bytes wherever it is built: no paths, no C compiler, no
# stamp of Go's own beside version and commit.
BUILDFLAGS = -trimpath -buildvcs=false -ldflags '$(LDFLAGS)'
# The compiler is quicker with more memory.
BUILD    = GOGC=400 $(GO) build $(BUILDFLAGS)
BIN      = bin
# Such as 'linux/amd64 windows/amd64', for release, lint and cross. Each has its own default.
PLATFORMS ?=
GO      ?= go
# Debian's own Python: that is the one which has its python3-… packages.
PYTHON  ?= /usr/bin/python3
SHELL   := /bin/bash -o pipefail

# Other settings would make Go compile everything again. So tests, tools and the programs that tests build get those
# of "make build". Compiling and linking are quicker without what only a debugger needs.
export CGO_ENABLED = 0
export GOFLAGS := -trimpath -gcflags=all=-dwarf=false -ldflags=-s $(shell $(GO) env GOFLAGS 2>/dev/null)

# A comment "## GROUP: text" behind a target lists it in the help. All targets are phony.
HELP_GROUPS = Everyday Proofs SDKs Measurements Checks Release
.PHONY: $(shell sed -n 's/^\([a-z0-9-]*\):.*/\1/p' $(MAKEFILE_LIST))

help:
	@for group in $(HELP_GROUPS); do \
	  echo "$$group"; \
	  sed -n "s/^\([a-z0-9-]*\):.*## $$group: /\1 /p" $(MAKEFILE_LIST) | \
	    while read -r target text; do printf '  %-20s %s\n' "$$target" "$$text"; done; \
	  echo; \
	done; echo 'CONTRIBUTING.md explains which tests to run.'

build: ## Everyday: build the programs into bin/
	$(BUILD) -o '$(BIN)/' ./cmd/...

PREFIX =
install: ## Everyday: install the programs; PREFIX=/usr/local chooses where
	@prefix='$(PREFIX)'; prefix='$(DESTDIR)'$${prefix/#\~/$$HOME}; \
	  if test -n '$(PREFIX)'; then mkdir -p "$$prefix/bin" && GOBIN=$$(cd "$$prefix/bin" && pwd) && export GOBIN || exit 1; \
	  elif test -n "$$prefix"; then echo 'DESTDIR needs a PREFIX, such as PREFIX=/usr/local'; exit 1; fi; \
	  echo "building muster, muster-vendor and muster-bench" && $(GO) install $(BUILDFLAGS) ./cmd/... && \
	  muster=$$($(GO) list -f '{{.Target}}' ./cmd/muster) && echo "they are in $$(dirname "$$muster")" && \
	  { test "$$(command -v muster)" -ef "$$muster" || echo "to run them by name, put that folder first on your PATH"; }

DURATION ?=
DEVICES  ?= 2000
VENDOR   ?=
# DURATION=10s ends the demo by itself. VENDOR=yes adds the vendor's side.
demo: ## Everyday: run a server with live devices until Ctrl-C
	@test -x bin/muster || echo "building muster; the first time takes a minute or two"
	@$(BUILD) -o bin/ ./cmd/muster $(if $(VENDOR),./cmd/muster-vendor)
	@bin/muster demo $(if $(VENDOR),--vendor) --devices $(DEVICES) $(if $(DURATION),--duration $(DURATION))

# DAY=+400 or DAY=2028-02-29 runs test, proofs or race on another day. The first time compiles everything again.
DAY     =
GO_TEST = $(if $(DAY),$(GO) run ./internal/testing/onday '$(DAY)' )$(GO) test

# Most of the time goes into compiling. So the tag "quick" leaves out tests that need a large library or a second
# build of everything, and go vet is left to "make lint". Each process is short, and need not collect its garbage often.
# Programs that the tests build link a quarter faster without debug information.
QUICK = GOGC=400 GOFLAGS="-ldflags=-w $$($(GO) env GOFLAGS)" $(GO_TEST) -short -tags quick -vet=off -timeout 60m
# Many tests wait for something, so twice as many run at a time as there are processors. The first packages give a
# result soon; then come those that wait the longest.
AT_ONCE = $$(( 2 * $$(getconf _NPROCESSORS_ONLN) ))
# SLOW=run adds the tests that take seconds. Without it, packages that have only such tests are not even compiled.
SLOW = skip
SLOW_PACKAGES = $(dir $(shell grep -rl --include='*_test.go' -F proof.SlowMain */))
QUICK_PACKAGES = $(GO) list -tags quick -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' \
  ./protocol ./engine/table ./engine/catalog ./internal/testing/e2e ./client/... ./server/... ./storage/... ./... \
  $(if $(filter run,$(SLOW)),,| grep -vx $(SLOW_PACKAGES:%/=-e muster/%))
test: ## Everyday: run the quick tests; needs only Go
	@packages=$$($(QUICK_PACKAGES)) && MUSTER_SLOW_TESTS=$(SLOW) $(QUICK) -p $(AT_ONCE) -parallel $(AT_ONCE) $$packages

# ONLY chooses tests of proofs, race and guest by a flag of "go test", such as -run=Queue.
ONLY ?=
# With TIME, as in CI, a test that hangs prints its goroutines before the run is cut off.
proofs: ## Everyday: run all Go tests, also the long ones
	$(GO_TEST) -vet=off -timeout $(if $(TIME),55m,80m) $(if $(ONLY),'$(ONLY)') ./internal/testing/e2e ./internal/testing/released \
	  ./sdk/conformance ./server/... ./... # the longest first

portable: ## Proofs: test the socket code of Windows and macOS here
	$(GO_TEST) -vet=off -tags packagenet ./engine/front ./internal/datagram ./client
	$(GO_TEST) -vet=off -tags packagenet ./internal/testing/e2e -run \
	  "^($$(sed -n 's/^func \(Test[A-Za-z0-9]*\).*/\1/p' $(SOCKET_TESTS) | paste -sd'|' -))$$"
SOCKET_TESTS = $(addprefix internal/testing/e2e/,udp_test.go limits_test.go hostile_test.go)

# admin/portal is left out: its tests send one request at a time, and internal/testing/e2e several. apiclients is a module of its own.
CONCURRENT = $$(grep -rlE --include=*.go '\bgo (func|[a-z.]+\()|\.Go\(|\.Parallel\(|synctest|net/http' . | xargs -n1 dirname | sort -u | grep -v -e testdata -e admin/portal -e apiclients)
# SQLite is translated from C, and keeps its data outside Go's heap, where the detector sees nothing. Its checks would
# only make it many times slower. Its driver keeps them: a package without checks lends its copy of generic code, such
# as that of sync.Map, to the whole program, and the detector then reports races that are none.
RACE = -race -gcflags=modernc.org/sqlite/lib=-race=false -gcflags=modernc.org/libc=-race=false
# The race detector needs cgo; the programs that tests build do not. The packages that wait the longest come first.
# Only packages that start goroutines are tested. Each simulation runs for TIME, by default 20s.
race: ## Everyday: run quick and slow tests under the race detector
	MUSTER_SLOW_TESTS=run MUSTER_PROOF_TIME=$(or $(TIME),20s) CGO_ENABLED=1 $(QUICK) $(RACE) $(if $(ONLY),'$(ONLY)') \
	  -exec 'env CGO_ENABLED=0' -p $$(( $$(getconf _NPROCESSORS_ONLN) + 1 )) ./internal/testing/e2e ./server/replica $(CONCURRENT)

race-flags: # for other go commands that are to share the build cache with "make race"
	@echo $(RACE)

race-compile: # fill the build cache for "make race"
	CGO_ENABLED=1 $(GO) list $(RACE) -tags quick -export -test $(CONCURRENT) >/dev/null

STATICCHECK = $(GO) run honnef.co/go/tools/cmd/staticcheck@v0.8.2
lint: typecheck ## Everyday: check format and types
	@test -z "$$(gofmt -l .)" || { gofmt -l .; echo "gofmt would change these files"; exit 1; }
	$(GO) vet -tags guest ./...
	$(STATICCHECK) -tags guest ./...
	if command -v gcc >/dev/null; then export CGO_ENABLED=1; $(GO) vet ./cmd/libmuster && $(STATICCHECK) ./cmd/libmuster; fi

reference: ## Everyday: write the generated pages of docs/reference
	MUSTER_REFERENCE=write $(QUICK) -count=1 -p 1 -run '^TestReference$$' ./admin ./activation/api \
	  ./cmd/muster/program ./cmd/muster-vendor ./internal/testing/reference

vulnerabilities: ## Checks: run govulncheck; needs the internet
	$(GO) run golang.org/x/vuln/cmd/govulncheck@v1.11.0 ./...

lint-workflows: ## Checks: check the GitHub workflows
	$(GO) run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12

FUZZTIME ?= 60s
fuzz: ## Proofs: run each fuzz target for FUZZTIME=60s
	@for package in $$($(GO) list ./...); do \
	  for target in $$($(GO) test -list '^Fuzz' $$package | grep '^Fuzz'); do \
	    echo "$$package $$target"; \
	    $(GO) test -run '^$$' -fuzz "^$$target$$" -fuzztime $(FUZZTIME) -fuzzminimizetime 10x $$package || exit 1; \
	  done; \
	done

# TIME=2m gives each random proof a budget of time instead of a number of rounds, and long sweeps take a sample.
TIME  ?=
export MUSTER_PROOF_TIME := $(TIME)

SEEDS ?= 1000
SEED  ?= 0
# Simulations of a server and of a cluster: SEEDS from SEED on, or as many as fit into TIME=2m each.
sim: ## Proofs: simulate crashes and bad disks for SEEDS=1000
	$(GO) test ./server/sim -count=1 -v -timeout 0 -run '^(TestSimulation|TestCluster)$$' -seeds $(SEEDS) -seed $(SEED) | grep --line-buffered -v -e '^=== ' -e '^    --- PASS'

judge: ## Proofs: check the promises of 10,000 random licenses
	$(GO) test ./server/judge -count=1 -v -timeout 0 -seeds 10000 -seed $(SEED)

lives: ## Proofs: follow 1,000 buyers over three years
	$(GO) test ./server/judge -count=1 -v -timeout 0 -run TestLives -lives 1000 -seed $(SEED)

CYCLES ?= 200
# Real servers and clusters under load, on Linux: CYCLES, or for TIME=1m each.
crash: ## Proofs: kill servers and cut their power; as root
	$(GO) test ./internal/testing/e2e -count=1 -v -timeout 0 -run '^(TestKillNine|TestPowerCut|TestClusterFaults|TestPartitions)$$' -cycles $(CYCLES)

# Measures how soon a cluster recovers from outages, new addresses and packet loss. It takes half an hour, and needs nft.
outages: ## Proofs: cut the network of a cluster; as root
	$(GO) test ./internal/testing/e2e -count=1 -v -timeout 0 -run '^(TestLongOutage|TestNewAddressBehindName|TestPacketLoss)$$' -cycles 1 | grep --line-buffered -e 'measured: ' -e '^--- ' -e '^ok' -e '^FAIL'

# For a server, an activation server and a device: all calls, or as many as fit into TIME=1h each.
faults: ## Proofs: fail each system call in turn; needs strace
	MUSTER_FAULTS=all $(GO) test ./internal/testing/e2e ./cmd/muster-vendor ./client/spool -p 1 -count=1 -v -timeout 0 -run '^TestFailedCalls$$' | grep --line-buffered -v -e '^=== '

# 100 callers repeat each costly request for a minute, and the servers' memory is measured. It takes a quarter of an hour.
flood: ## Proofs: flood both servers with costly requests
	$(GO) test ./internal/testing/e2e -count=1 -v -timeout 0 -run '^TestWeakCallers' -flood 1m | grep --line-buffered -v -e '^=== '

# Ten deletions a second on volumes of 1 GiB, in a server and in a cluster. It takes eleven minutes.
deletions: ## Proofs: remove devices for ten minutes; as root
	$(GO) test ./internal/testing/e2e -count=1 -v -timeout 0 -run '^TestStreamOfDeletions$$' -deletions 10m | grep --line-buffered -v -e '^=== '

guest: ## Proofs: test the .deb and the image in qemu; as root
	$(GO) test -tags guest ./internal/testing/guest -count=1 -v -vet=off -timeout 2h $(if $(ONLY),'$(ONLY)')

bench: build ## Everyday: measure what a report costs the server
	bin/muster-bench

WITH ?=
# It has the version and the commit of each release, also in a clone without tags.
RELEASES = internal/testing/released/testdata/releases.txt
WITH_COMMIT = $(or $(shell awk '$$1 == "$(WITH)" { print $$2 }' $(RELEASES)),$(WITH))
other-release: # build the server of the release or commit WITH
	@git cat-file -e '$(WITH_COMMIT)^{commit}' || { echo 'give a release or a commit, as in "make compare WITH=1.3.0"'; exit 1; }
	rm -rf bin/compare && mkdir -p bin/compare && git archive '$(WITH_COMMIT)' | tar -x -C bin/compare
	cd bin/compare && $(GO) build -o '../muster-$(WITH)' ./cmd/muster
	rm -r bin/compare

compare: build other-release ## Measurements: compare the cost of requests WITH=1.3.0
	bin/muster-bench releases 'bin/muster-$(WITH)'

# Rows and flags, such as 'datagram redis --rounds 3'.
GOALS ?=
goals: build other-release ## Measurements: compare with an echo, Redis and WITH=1.3.0
	$(BUILD) -tags packagenet -o bin/muster-packagenet ./cmd/muster
	bin/muster-bench goals --older 'bin/muster-$(WITH)' --packagenet bin/muster-packagenet $(GOALS)

SDK_PARTS = sdk-c sdk-python sdk-java sdk-android sdk-dotnet sdk-dotnet8 sdk-typescript sdk-react-native sdk-tutorial conformance
# Parts to leave out, such as sdk-c after "make proofs", which has the same tests.
WITHOUT ?=
sdks: build ## Everyday: test the SDKs that this machine has tools for
	@builds=$$(mktemp -d) && trap 'rm -rf "$$builds"' EXIT && LIBMUSTER_BUILDS=$$builds \
	  $(MAKE) --no-print-directory $(filter-out $(WITHOUT),$(SDK_PARTS))

# What is missing is said; SDKS=required makes it a failure.
SDKS ?=
skip = { echo "skipped: $(1)"; test '$(SDKS)' != required; }

# One package at a time, so that the library is built once.
sdk-c: ## SDKs: test C and C++
	@if test "$$(command -v gcc g++ cmake pkg-config | wc -l)" = 4; \
	  then $(GO) test -count=1 -p 1 ./cmd/libmuster ./sdk/native ./sdk/c; else $(call skip,C and C++: they need gcc g++ cmake pkg-config); fi

sdk-python: ## SDKs: test Python
	@if $(PYTHON) -c 'import sys, venv, ensurepip; sys.exit(sys.version_info < (3, 9))' 2>/dev/null && command -v gcc >/dev/null; \
	  then PYTHON=$(PYTHON) sdk/python/check.sh; else $(call skip,Python: it needs gcc and the Debian package python3-venv); fi

sdk-java: ## SDKs: test Java
	@if test "$$(command -v javac mvn | wc -l)" = 2; \
	  then cd sdk/java && mvn -q -B verify; else $(call skip,Java: it needs the Debian packages default-jdk-headless maven); fi

sdk-android: ## SDKs: test Android
	@if test "$$($(GO) env GOHOSTARCH) $$(command -v javac mvn unzip | wc -l)" = 'amd64 3'; \
	  then sdk/android/check.sh; else $(call skip,Android: it needs amd64 and the Debian packages default-jdk-headless maven unzip); fi

sdk-dotnet: ## SDKs: test C# on Mono
	@if test "$$(command -v gcc mcs monodis nunit-console pkg-config | wc -l)" = 5; \
	  then sdk/dotnet/check.sh; else $(call skip,C#: it needs gcc and the Debian packages mono-devel mono-utils nunit-console); fi

sdk-dotnet8: ## SDKs: test C# on .NET 8 and 10
	@if test "$$(command -v gcc dotnet | wc -l)" = 2; \
	  then SDKS=$(SDKS) sdk/dotnet/check-net8.sh; else $(call skip,C# on .NET 8: it needs gcc and the .NET SDK 8 with ASP.NET Core); fi

sdk-typescript: ## SDKs: test TypeScript
	@cd sdk/typescript && if node -e 'process.exit(parseInt(process.versions.node) < 20 ? 1 : 0)' 2>/dev/null && command -v npm >/dev/null; \
	  then npm ci --silent --prefer-offline && npm test; else $(call skip,TypeScript: it needs Node 20 or newer with npm); fi

sdk-react-native: ## SDKs: test React Native
	@if test "$$($(GO) env GOHOSTARCH) $$(command -v npm jsc | wc -l)" = 'amd64 2'; \
	  then $(GO) test -count=1 -tags engines ./sdk/react-native; \
	  else $(call skip,React Native: it needs amd64 with npm and the Debian package libjavascriptcoregtk-4.0-bin); fi

sdk-tutorial: ## SDKs: follow the tutorial with a release's files
	@if test "$$($(GO) env GOHOSTARCH) $$(command -v g++ javac mvn mcs nunit-console dotnet npm zip unzip | wc -l)" = 'amd64 9'; \
	  then PYTHON=$(PYTHON) $(GO) test -count=1 -timeout 30m -tags packages ./sdk; \
	  else $(call skip,the tutorial: it needs amd64 with zip and unzip and the tools of all SDKs); fi

# It takes minutes, and is no part of "make sdks".
sdk-publish: ## SDKs: publish to stand-ins for the registries
	PYTHON=$(PYTHON) $(GO) test -count=1 -timeout 30m -tags publish -run 'TestPublish|TestSourceDistribution' ./sdk

LIVES ?= 20
# Further flags, such as '--sdk java --sample 3'.
CONFORMANCE ?=
# After the cases come LIVES random lives of a device, those after SEED.
conformance: ## SDKs: run the shared cases with every SDK
	SDKS=$(SDKS) PYTHON=$(PYTHON) $(GO) run ./sdk/conformance --lives $(LIVES) --seed $$(( $(SEED) + 1 )) $(CONFORMANCE)

conformance-released: ## SDKs: run them with the last release's SDKs
	@tree=$$(mktemp -d) && trap 'rm -rf "$$tree"' EXIT && git archive $(lastword $(shell cat $(RELEASES))) | tar -x -C "$$tree" && \
	  $(MAKE) --no-print-directory conformance CONFORMANCE="--sources $$tree $(CONFORMANCE)"

OTHER_PLATFORMS = $(filter-out $(shell $(GO) env GOOS)/$(shell $(GO) env GOARCH),$(or $(PLATFORMS),linux/amd64 linux/arm64 darwin/arm64 windows/amd64))
cross: ## Checks: compile for the other platforms
	@for platform in $(OTHER_PLATFORMS); do \
	  echo "$$platform"; \
	  GOOS=$${platform%/*} GOARCH=$${platform#*/} $(GO) build ./... || exit 1; \
	done

typecheck: ## Checks: check the types for the other platforms
	@for platform in $(OTHER_PLATFORMS); do \
	  echo "$$platform"; \
	  $(GO) run -exec "env GOOS=$${platform%/*} GOARCH=$${platform#*/}" ./internal/testing/typecheck || exit 1; \
	done

version: ## Release: write RELEASE=1.2.3 into sources and packages
	deploy/version.sh set '$(RELEASE)'

release: ## Release: write archives, packages and SDKs into dist/
	@GO=$(GO) PYTHON=$(PYTHON) SDKS=$(SDKS) deploy/release.sh '$(or $(VERSION),$(RELEASE))' $(PLATFORMS)

# It records the checked-out commit, or OF=COMMIT.
keep: ## Release: record this release for the upgrade tests
	@[[ '$(RELEASE)' != *-dev ]] || { echo '$(RELEASE) is no release: see docs/internals/RELEASING.md'; exit 1; }
	$(GO) test ./internal/testing/released -count=1 -timeout 30m -run '^TestEveryReleaseIsListed$$' -record $(RELEASE) $(if $(OF),-today $(OF))

DRY ?=
publish: ## Release: upload the SDKs in dist/; DRY=yes only checks
	PYTHON=$(PYTHON) sdk/publish.sh dist $(RELEASE) $(if $(DRY),--dry-run)

//go:build platforms

// sdk/pack.sh runs this file for a release. It needs zig (see build.sh), and Debian's musl-tools and qemu-user.

package main_test

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"debug/macho"
	"encoding/binary"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func buildFor(t *testing.T, platform string) string {
	t.Helper()
	out := t.TempDir()
	if err := run(exec.Command("./build.sh", out, platform)); err != nil {
		t.Fatal(err)
	}
	return out
}

// TestPlatformMusl runs programs with Debian's musl.
func TestPlatformMusl(t *testing.T) {
	library, musl := buildFor(t, "musl/amd64"), []string{"musl-gcc"}
	for name, link := range map[string][]string{
		"shared": {"-L", library, "-Wl,-rpath," + library, "-lmuster"},
		"static": {"-static", filepath.Join(library, "libmuster.a")},
	} {
		t.Run(name, func(t *testing.T) {
			s, life := startServer(t), compile(t, musl, "life", link...)
			play(t, s, life, "threads", directory(t), "2")
			play(t, s, life, "alarms", directory(t), "20")
			play(t, s, life, "openings", directory(t), "50")
			play(t, s, compile(t, musl, "forked", link...), directory(t))
			counted(t, s, 64*2+20+1)
		})
	}
	t.Run("dlopen", func(t *testing.T) {
		s, loaded, file := startServer(t), compile(t, musl, "loaded"), filepath.Join(library, "libmuster.so.1")
		// The loaders of Python and C# know the refusal by these words.
		if out, _ := command(t, s, loaded, file, directory(t)).Output(); !bytes.Contains(out, []byte("initial-exec TLS")) {
			t.Errorf("dlopen without LD_PRELOAD: %q", out)
		}
		play(t, s, "env", "LD_PRELOAD="+file, loaded, file, directory(t))
		counted(t, s, 1)
	})
}

func TestPlatformMuslOnARM(t *testing.T) {
	zig := []string{cmp.Or(os.Getenv("ZIG"), "python-zig"), "cc", "-O2", "-target", "aarch64-linux-musl"}
	life := compile(t, zig, "life", "-static", filepath.Join(buildFor(t, "musl/arm64"), "libmuster.a"))
	s := startServer(t)
	play(t, s, "qemu-aarch64", life, "cost", directory(t), "5")
	counted(t, s, 5)
}

// Load commands of Mach-O that package macho does not read.
const (
	loadID           = 0xd
	loadSignature    = 0x1d
	loadBuildVersion = 0x32
)

// TestPlatformMacOS reads the libraries as the loader of macOS would. It can't run them.
func TestPlatformMacOS(t *testing.T) {
	for platform, cpu := range map[string]macho.Cpu{"darwin/amd64": macho.CpuAmd64, "darwin/arm64": macho.CpuArm64} {
		t.Run(platform, func(t *testing.T) {
			file, err := os.ReadFile(filepath.Join(buildFor(t, platform), "libmuster.dylib"))
			if err != nil {
				t.Fatal(err)
			}
			f, err := macho.NewFile(bytes.NewReader(file))
			if err != nil || f.Cpu != cpu || f.Type != macho.TypeDylib || f.Flags&macho.FlagTwoLevel == 0 {
				t.Fatalf("this is no library for %v with two-level names: %v", cpu, err)
			}
			checkLoading(t, f)
			checkSymbols(t, f)
			if cpu == macho.CpuArm64 { // only these processors ask for a signature
				checkSignature(t, f, file)
			}
		})
	}
}

func loadCommand(t *testing.T, f *macho.File, kind uint32) []byte {
	t.Helper()
	i := slices.IndexFunc(f.Loads, func(l macho.Load) bool { return f.ByteOrder.Uint32(l.Raw()) == kind })
	if i < 0 {
		t.Fatalf("the load command %#x is missing", kind)
	}
	return f.Loads[i].Raw()
}

func checkLoading(t *testing.T, f *macho.File) {
	id := loadCommand(t, f, loadID)
	if name := bytes.TrimRight(id[f.ByteOrder.Uint32(id[8:]):], "\x00"); string(name) != "@rpath/libmuster.1.dylib" {
		t.Errorf("the install name is %q", name)
	}
	if oldest := f.ByteOrder.Uint32(loadCommand(t, f, loadBuildVersion)[12:]); oldest != 13<<16 {
		t.Errorf("it needs macOS %#x, and the wheels say 13.0", oldest)
	}
	libraries, _ := f.ImportedLibraries()
	for _, library := range libraries {
		if !strings.HasPrefix(library, "/usr/lib/") && !strings.HasPrefix(library, "/System/Library/") {
			t.Errorf("it needs %s, which is no part of macOS", library)
		}
	}
	const pointers = 2 * 8 // to the runtime's start, and to watch_forks
	if constructors := f.Section("__mod_init_func"); constructors == nil || constructors.Size != pointers {
		t.Errorf("the constructors are %+v", constructors)
	}
}

// checkSymbols: every function of muster.h is exported, and every import names the library that has it.
func checkSymbols(t *testing.T, f *macho.File) {
	header, err := os.ReadFile("muster.h")
	if err != nil {
		t.Fatal(err)
	}
	symbols, d := f.Symtab.Syms, f.Dysymtab
	exported := symbols[d.Iextdefsym:][:d.Nextdefsym]
	for _, function := range regexp.MustCompile(`(?m)^MUSTER_API .*?(muster_\w+)\(`).FindAllSubmatch(header, -1) {
		if !slices.ContainsFunc(exported, func(s macho.Symbol) bool { return s.Name == "_"+string(function[1]) }) {
			t.Errorf("%s is not exported", function[1])
		}
	}
	libraries, _ := f.ImportedLibraries()
	for _, s := range symbols[d.Iundefsym:][:d.Nundefsym] {
		if ordinal := int(s.Desc >> 8); ordinal < 1 || ordinal > len(libraries) {
			t.Errorf("%s comes from no library", s.Name)
		}
	}
}

// checkSignature holds the hash of each page against the code directory of the ad-hoc signature.
func checkSignature(t *testing.T, f *macho.File, file []byte) {
	start := f.ByteOrder.Uint32(loadCommand(t, f, loadSignature)[8:])
	word := func(b []byte, at int) uint32 { return binary.BigEndian.Uint32(b[at:]) }
	directory := file[start:][word(file[start:], 16):]
	const magic, adHoc, hashSHA256 = 0xfade0c02, 2, 2
	if word(directory, 0) != magic || word(directory, 12)&adHoc == 0 || directory[37] != hashSHA256 ||
		word(directory, 32) != start {
		t.Fatalf("this is no ad-hoc signature of the whole file: %x", directory[:40])
	}
	hashes := directory[word(directory, 16):]
	for page := range slices.Chunk(file[:start], 1<<directory[39]) {
		if sum := sha256.Sum256(page); !bytes.HasPrefix(hashes, sum[:]) {
			t.Fatal("a page has changed since it was signed")
		}
		hashes = hashes[sha256.Size:]
	}
}

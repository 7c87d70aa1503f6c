// Package manpages writes what a package has beside its program: manual pages and completions. A program uses it only
// when it is built with the tag "packaging".
package manpages

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"muster/internal/build"
)

// Main writes into the directory that the command line names, such as /usr/share.
func Main(root *cobra.Command) {
	if err := write(root, os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "packaging:", err)
		os.Exit(1)
	}
}

func write(root *cobra.Command, share string) error {
	root.DisableAutoGenTag = true
	paths := map[string]string{"man": "man/man1", "bash": "bash-completion/completions", "zsh": "zsh/vendor-completions", "fish": "fish/vendor_completions.d"}
	for name, path := range paths {
		paths[name] = filepath.Join(share, path)
		if err := os.MkdirAll(paths[name], 0o755); err != nil {
			return err
		}
	}
	header := &doc.GenManHeader{Title: strings.ToUpper(root.Name()), Section: "1", Source: build.Version(), Manual: "muster"}
	return errors.Join(
		root.GenBashCompletionFileV2(filepath.Join(paths["bash"], root.Name()), true),
		root.GenZshCompletionFile(filepath.Join(paths["zsh"], "_"+root.Name())),
		root.GenFishCompletionFile(filepath.Join(paths["fish"], root.Name()+".fish"), true),
		doc.GenManTree(root, header, paths["man"]),
	)
}

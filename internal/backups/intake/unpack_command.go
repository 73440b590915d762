package intake

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/glob"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
)

// UnpackCommand returns a shell command that writes the extracted backup to standard output and leaves no files behind. It is empty if the
// backup is not compressed or archived, or if no common tool can extract it.
func (r Received) UnpackCommand() string {
	if r.isStream {
		return "" // a pipe cannot be read again
	}
	layer := slices.IndexFunc(r.Packing, func(name string) bool { return name == "tar" || name == "zip" })
	if layer < 0 {
		return decodeCommand(r.Packing, shell.Path(filepath.Join(r.Given, r.Inside)))
	}
	name := strings.TrimPrefix(strings.TrimPrefix(r.Inside, r.archive.relPath), "/")
	extract := r.extractCommand(layer, r.archive.storedNames[name])
	extracted := `"$dir"/` + shell.Quote(name)
	read := "cat " + extracted
	if inner := r.Packing[layer+1:]; len(inner) > 0 {
		read = decodeCommand(inner, extracted)
	}
	if extract == "" || read == "" {
		return ""
	}
	// An archive can have several entries with the same name. Extracting to a file keeps the last one, as Receive does.
	return `(dir=$(mktemp -d ./extracted.XXXXXX) && trap 'rm -rf "$dir"' EXIT && ` + extract + " && " + read + ")"
}

// extractCommand returns a command that extracts an entry of the archive r.Packing[layer] into the directory $dir. It is empty if no common
// tool can do that.
func (r Received) extractCommand(layer int, entry string) string {
	if entry == "" || strings.Contains(entry, `\`) { // implementations of tar and unzip treat backslashes differently
		return ""
	}
	file := shell.Path(filepath.Join(r.Given, r.archive.relPath))
	untar := `tar -xf - -C "$dir" -- ` + shell.Quote(entry) // tar -f would take a file name with a colon for a remote host
	unzipEntry := " " + shell.Quote(glob.Quote(entry)) + ` -d "$dir"`
	decode := decodeCommand(r.Packing[:layer], file)
	switch {
	case r.Packing[layer] == "tar" && layer == 0:
		return untar + " < " + file
	case r.Packing[layer] == "tar" && decode != "":
		return decode + " | " + untar
	case r.Packing[layer] == "tar" || entry[0] == '-' || !shell.IsPrintable(entry):
		return ""
	case layer == 0:
		return "unzip -qo " + file + unzipEntry
	case decode != "": // unzip cannot read a pipe
		return decode + ` > "$dir"/.outer.zip && unzip -qo "$dir"/.outer.zip` + unzipEntry
	}
	return ""
}

// decodeCommand returns a command that decompresses a file, whose name is already quoted, to standard output. It is empty if one of the
// formats is an archive or has no common tool.
func decodeCommand(packings []string, file string) string {
	tools := map[string]string{
		"gz":     "gunzip -c",
		"zst":    "zstd -dc --long=31",
		"xz":     "xz -dc",
		"bz2":    "bunzip2 -c",
		"lz4":    "lz4 -dc",
		"base64": "base64 -d",
	}
	var steps []string
	for _, packing := range packings {
		if tools[packing] == "" {
			return ""
		}
		steps = append(steps, tools[packing])
	}
	if len(steps) > 0 {
		steps[0] += " < " + file
	}
	return strings.Join(steps, " | ")
}

package intake

import (
	"path"
	"path/filepath"
	"regexp"
)

var (
	// wrapperExtensions matches the extensions of compressed and encrypted files.
	wrapperExtensions = regexp.MustCompile(`(?i)(\.(gz|zst|zstd|xz|bz2|lz4|zip|7z|tar|tgz|age|gpg|pgp|enc|aes|vault|sops|b64|base64))+$`)
	// unfinishedName matches the temporary names that etcdctl, rsync, browsers and copy tools use while they write a file.
	unfinishedName = regexp.MustCompile(
		`(?i)\.(part|partial|tmp|temp|filepart|crdownload|download|incomplete|gstmp|part\.minio)$|^\..+\.[A-Za-z0-9]{6}$`)
	// backupName matches words that suggest a backup.
	backupName = regexp.MustCompile(`(?i)etcd|snap|backup|dump|db`)
	// otherName matches files that are often stored next to backups, such as certificates and logs.
	otherName       = regexp.MustCompile(`(?i)cert|pki|key|secret|config|manifest|resource|\.log\b|^thumbs\.db$|^\.`)
	backupExtension = regexp.MustCompile(`(?i)\.(db|snap|snapshot|bak|backup|dump|bin|\d+)$`)
	// asideName matches a data directory that was moved aside before a restore.
	asideName = regexp.MustCompile(`(?i)(^|[-._/])(old|bak|orig)([-._/]|$)`)
)

// hasUnfinishedName reports whether a file has the name of a copy that was never finished.
func hasUnfinishedName(file string) bool { return unfinishedName.MatchString(filepath.Base(file)) }

// bareName returns the file's base name without the extensions of compressed and encrypted files.
func (b *Backup) bareName() string { return wrapperExtensions.ReplaceAllString(path.Base(b.Name), "") }

// hasBackupName reports whether a backup could have the file's name, as opposed to a log or a key.
func (b *Backup) hasBackupName() bool {
	name := b.bareName()
	if otherName.MatchString(name) {
		return false
	}
	if b.kind != kindOpaque && !backupName.MatchString(name) {
		return false
	}
	return path.Ext(name) == "" || backupExtension.MatchString(name)
}

// looksLikeBackup reports whether a file in which no database was found is named like a backup, rather than like a log or a key.
func (b *Backup) looksLikeBackup() bool {
	if !b.hasBackupName() {
		return false
	}
	if path.Ext(b.bareName()) != "" {
		return true
	}
	// A name without an extension, such as "etcdctl", could also be a binary or a script, so more evidence is required.
	hasTimeInName := b.sequenceTime.length > 0
	existsButUnreadable := b.readErr != nil && b.info != nil
	return b.kind == kindOpaque || hasTimeInName || existsButUnreadable
}

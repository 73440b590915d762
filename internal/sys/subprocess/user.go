package subprocess

// UserProcess takes the place of the node name in the names of processes that users or their scripts start.
const UserProcess = "user"

// UserMark returns the environment entry that such processes inherit, and by which a run finds and kills them.
func UserMark(runID string) string { return NameVariable + "=" + Name(runID, UserProcess) }

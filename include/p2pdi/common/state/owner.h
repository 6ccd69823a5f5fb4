/*
 * Creates state files and directories that only their owner can access. Anything that root creates
 * in another user's directory is given to that user, who could not open it otherwise. SQLite does
 * the same for a database's auxiliary files. Any thread.
 */
#ifndef P2PDI_STATE_OWNER_H
#define P2PDI_STATE_OWNER_H

/* Works like open(2) with O_CLOEXEC, O_NOFOLLOW and the mode 0600. */
int state_open_file(const char *path, int flags);
/* Works like mkdir(2) with the mode 0700. */
int state_mkdir(const char *path);
/*
 * When running as root, transfers a newly created file to the owner of the directory, unless root
 * would then lose access to it.
 */
void state_chown_to_dir_owner(int fd, int dir_fd);

#endif

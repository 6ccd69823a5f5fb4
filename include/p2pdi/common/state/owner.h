/*
 * Makes the files and directories of the state, which only their owner may use. What root makes in
 * another user's directory belongs to that user, who could not open it otherwise. SQLite does the same
 * for the files beside a database. Any thread.
 */
#ifndef P2PDI_STATE_OWNER_H
#define P2PDI_STATE_OWNER_H

/* Works like open(2) with O_CLOEXEC, O_NOFOLLOW and the mode 0600. */
int state_open_file(const char *path, int flags);
/* Works like mkdir(2) with the mode 0700. */
int state_mkdir(const char *path);
/*
 * If root runs this, it gives a file that it has just made to the owner of that directory. Root keeps
 * the file if it could not use it afterwards.
 */
void state_give_away(int fd, int dir_fd);

#endif

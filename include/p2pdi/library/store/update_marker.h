/* Lets other processes see that an update is filling a library. Any thread. */
#ifndef P2PDI_STORE_UPDATE_MARKER_H
#define P2PDI_STORE_UPDATE_MARKER_H

/*
 * Marks the library as being updated until incoming_fd is closed. The caller holds the flock on
 * that directory, HIDDEN_INCOMING.
 */
void library_mark_updating(int incoming_fd);
/* Is an update of the library running? Takes no lock, so it cannot cause an update to fail. */
bool library_is_updating(const char *dir);

#endif

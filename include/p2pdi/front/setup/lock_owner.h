/* Describes the process that has locked a state directory, for an error message. Main thread. */
#ifndef P2PDI_SETUP_LOCK_OWNER_H
#define P2PDI_SETUP_LOCK_OWNER_H

struct lock_owner {
    char description[96]; /* such as " (process 12 on pts/3, suspended)", or "" */
    char advice[200];     /* commands to inspect or stop the process, each followed by "; or " */
};

struct lock_owner lock_owner_describe(const char *dir);

#endif

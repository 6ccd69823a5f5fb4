/* Words for a refusal, about the program that has locked a directory of the state. Main thread. */
#ifndef P2PDI_SETUP_IN_THE_WAY_H
#define P2PDI_SETUP_IN_THE_WAY_H

struct in_the_way {
    char name[96];    /* such as " (process 12 on pts/3, suspended)", or "" */
    char advice[200]; /* the commands that would reach it, each followed by "; or " */
};

struct in_the_way in_the_way_describe(const char *dir);

#endif

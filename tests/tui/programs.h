/*
 * The real program in terminals: an RS and peers, with their files in a directory of the test. The
 * shell runs the commands. In them $P2PDI is the program, $DIR that directory, $RS the server's
 * address. Skips the test if there is no program.
 */
#ifndef TESTS_TUI_PROGRAMS_H
#define TESTS_TUI_PROGRAMS_H

#include "vt.h"

#define LOCAL " --listen 127.0.0.1:0 "
#define RS_COMMAND "rs --state $DIR/rs-state"
/* Without a terminal for input and output; messages are on the screen. */
#define IN_BACKGROUND " </dev/null 2>&1 >/dev/null"

/* For TEST_GROUP: makes $DIR. */
int programs_prepare(void **state);
/* Gives the next program this P2PDI_TIMEOUT_FACTOR, because the test waits for one of its timeouts. */
void program_next_factor(int factor);
/* Runs a command, or the program with arguments. */
void program_shell(struct vt *v, int rows, int cols, const char *command);
void program_run(struct vt *v, int rows, int cols, const char *arguments);
/* A server and its address; at $RS once more; a peer with its library in $DIR/NAME. */
void program_rs(struct vt *v);
void program_rs_again(struct vt *v);
void program_peer(struct vt *v, int rows, int cols, const char *name, const char *options);
/* Waits for a program's own address on the screen, and sets the variable to it. */
void program_address(struct vt *v, const char *variable);
/* Waits until a peer has some of all its documents, as in " 3/8". A screen may skip any one count. */
void program_wait_under_way(struct vt *v, int all);
/* Quits, also if it asks, and checks that the program succeeds and leaves the terminal as it was. */
void program_quit(struct vt *v);
/* Writes an RFC into $DIR/NAME. After the text it has that many lines, and a reference to 90077. */
void program_document(const char *name, int rfc, const char *title, const char *text, int lines);
/* Writes RFCs from 90001 on into $DIR/NAME: "The Title of Number 1" and so on. Returns 0. */
int program_library(const char *name, int count);
/* Writes rfc-index.txt and errata.json into $DIR/NAME. */
void program_companions(const char *name);
/* Copies the beginning of an RFC from one library to the other. */
void program_cut_copy(const char *whole, const char *cut, int rfc);
/* Has the file in library b the same bytes as the one of that name at the top of a? */
bool program_same_file(const char *a, const char *b, const char *file);

#endif

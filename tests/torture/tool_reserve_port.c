/*
 * Reserves a port for a script, as tests/support/reserved_port.h describes. One thread.
 *
 *   tool_reserve_port PORT
 *
 * Prints the ID of a process that keeps the reservation until it is killed.
 */
#include "../support/reserved_port.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

int main(int argc, char **argv)
{
    if (argc != 2)
        return 2;
    closefrom(STDERR_FILENO + 1); /* a script's pipes must close when the script closes them */
    port_reserve((uint16_t)strtoul(argv[1], NULL, 10));

    const pid_t keeper = fork();

    if (keeper != 0)
        return keeper > 0 && printf("%d\n", keeper) > 0 ? 0 : 1;
    for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
        close(fd);
    for (;;)
        pause();
}

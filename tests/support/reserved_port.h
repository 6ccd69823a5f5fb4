/* Keeps the port of a program that has stopped from going to a new listener. Any thread. */
#ifndef P2PDI_TESTS_SUPPORT_RESERVED_PORT_H
#define P2PDI_TESTS_SUPPORT_RESERVED_PORT_H

#include <stdint.h>

/*
 * Stops the kernel from choosing this TCP port, until the calling process ends. Connections to the
 * port are still refused, and p2pdi can still listen on it by number. Does nothing if the port is
 * in use. Otherwise, a new listener could answer for a program that its test has just stopped.
 */
void port_reserve(uint16_t port);

#endif

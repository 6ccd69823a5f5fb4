/* The version of this program. */
#ifndef P2PDI_BASE_VERSION_H
#define P2PDI_BASE_VERSION_H

#define P2PDI_VERSION_SIZE 32

/*
 * Returns the version and the commit that it was built from, such as "0.2.0+1a2b3c4". "-dirty" is
 * appended if there were uncommitted changes; the result is just "0.2.0" if the commit is unknown.
 * It contains only letters, digits and ".+-", and is shorter than P2PDI_VERSION_SIZE.
 */
const char *p2pdi_version(void);

#endif

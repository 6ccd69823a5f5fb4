/* The version of this program. */
#ifndef P2PDI_BASE_VERSION_H
#define P2PDI_BASE_VERSION_H

#define P2PDI_VERSION_SIZE 32

/*
 * "0.2.0+1a2b3c4": the version and the commit that it was built from; "0.2.0+1a2b3c4-dirty" if files had
 * been changed since that commit; "0.2.0" if the commit is unknown. Only letters, digits and ".+-", shorter
 * than P2PDI_VERSION_SIZE.
 */
const char *p2pdi_version(void);

#endif

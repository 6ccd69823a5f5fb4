/* Checks a complete document. */
#ifndef P2PDI_DOWNLOAD_VERIFY_H
#define P2PDI_DOWNLOAD_VERIFY_H

#include "session.h"

/*
 * All bytes of t are stored: publishes the document if they are right. true: t has ended, well or
 * not. false: bytes from an earlier transfer were wrong. They are deleted, and t has to be
 * requested again from its first byte.
 */
bool verify_document(struct session *s, struct transfer *t) DI_MUST_CHECK;

#endif

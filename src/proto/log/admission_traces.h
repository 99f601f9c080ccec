/* What admission webhooks and policies leave in the log, beside the objects that came out.
 *
 * Those that changed an object stand in the caller of the change (callers.h), as `changedBy`: ["webhook NAME",
 * "policy NAME" ...]. A controller's change then has a caller with only this field.
 *
 * A refusal changes nothing, so an Event about the object tells of it. */
#ifndef LOGSHIP_PROTO_LOG_ADMISSION_TRACES_H
#define LOGSHIP_PROTO_LOG_ADMISSION_TRACES_H

#define REFUSAL_REASON "AdmissionRefused"
#define REFUSAL_RESOURCE                                                                           \
    "logship.io/resource" /* its annotation with the key of the object's kind */

#endif

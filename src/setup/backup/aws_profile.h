/* Reads the credentials file of the AWS command line, which most S3 tools share. This code does no I/O. */
#pragma once

#include "base/error.h"
#include "net/s3/s3_client.h"

/* Sets the access key, secret key and session token from a section such as [default], and the region if the section has
 * one. The values point into `text`. Lines before the first section belong to every profile, so a file of environment
 * variables works too. Returns E_NOTFOUND if the profile lacks one of the two keys. */
MUST_CHECK int aws_profile_read(struct str text, const char *profile, struct s3_settings *out,
                                struct error *err);
/* Returns the profile's region in a file such as ~/.aws/config, or an empty string. */
struct str aws_profile_region(struct str text, const char *profile);

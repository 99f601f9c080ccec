/* Decides what the file broker does for a master. The master may be compromised, so nothing that it can get from the
 * broker may lead to other secrets or to root. This code does no I/O. */
#pragma once

#include "base/broker_protocol.h"
#include "base/str.h"

#define BROKER_NOT_NAMED "a sandboxed master may use only the files that MASTER_OPTIONS names"

enum broker_class {
    BROKER_FOREIGN,
    /* The master's options name the files of these classes, so root has chosen them. */
    BROKER_INPUT = 'r',
    BROKER_MANAGED_KEY = 'w',
    BROKER_KUBECONFIG = 'k',
    BROKER_NAMED_AUDIT_LOG = 'a',
    /* The cluster's settings choose the following files, so the broker knows them only by their names. */
    BROKER_AUDIT_LOG = 'A',
    BROKER_BACKUP_FILE = 'B',
    BROKER_BACKUP_LEFTOVER = 'L', /* This is any other file in the folder of a backup. */
    BROKER_BACKUP_FOLDER = 'F',
    BROKER_PROBE = 'P',
};

/* The grants list the master's user and the files that its options name. Each record is a letter, a text and a NUL. */
void broker_grant_user(struct buf *grants, uint32_t uid);
/* A path keeps the class of its first grant. A NULL or empty path is skipped. */
void broker_grant_file(struct buf *grants, enum broker_class class, const char *path);
bool broker_grants_have_user(struct str grants, uint32_t uid);

enum broker_class broker_classify(struct str grants, const char *path);
bool broker_class_is_named(enum broker_class class);

/* The following functions return the reason for a refusal, or NULL. */

/* Checks a call as far as its text allows. `body` is followed by a NUL. */
const char *broker_check_call(enum broker_class class, enum broker_call call, const char *path,
                              struct str body);
/* Checks whether an audit log or a directory for it may be created at this path, which contains no symbolic link. */
const char *broker_check_new_place(const char *real_path);
/* Checks the same for the probe of a backup directory, which is the only file that goes directly into it. */
const char *broker_check_probe_place(const char *real_path);
/* Returns whether the directory is on the path of an audit log that the options name. */
bool broker_leads_to_named_log(struct str grants, const char *directory);

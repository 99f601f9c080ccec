/* Publishes the files of pods where a kubelet has them, because log collectors and backup agents treat those paths as
 * an interface: logs in /var/log (pod_logs.h), and volumes, etc-hosts and termination messages in ROOT/pods/UID. ROOT
 * is the node's kubelet directory.
 *
 * The paths in the node's own directory DIR stay valid, as links if necessary. Pods of an older version can therefore
 * be published while they run, and an older version still finds everything after a rollback.
 *
 * The published directories may hold the files of other nodes and of kubelets. A node removes only what belongs to a
 * pod with a record DIR/published/UID. The record is written first and removed last, and contains the path of the pod's
 * logs if they are outside DIR. The functions block. */
#pragma once

#include "node/runtime/runtime.h"

#define NODE_FILES_RECORDS "published"

/* Where a node publishes. */
struct node_files {
    char *root;   /* ROOT, or NULL before node_files_open. */
    bool volumes; /* Pods are published in ROOT, which is not the case if a kubelet uses it too. */
    char *logs;   /* The directory for the logs of pods, or NULL if they stay in DIR/logs. */
};
struct node_files_options {
    const char *root;
    const char *pod_logs_dir; /* The value of --pod-logs-dir, or NULL. */
};
/* Checks the value of --pod-logs-dir, which may be NULL. node_files_open expects one that has passed. */
MUST_CHECK int node_files_check_logs_dir(const char *given, struct error *err);
/* Decides where the node publishes. Call it before the first step of any pod. */
int node_files_open(struct runtime *r, const struct node_files_options *options, struct error *err);

/* Creates the pod's directory for logs. If it cannot be published, the logs stay in DIR/logs. */
int node_files_prepare(const struct runtime_pod *p, struct error *err);
/* Publishes whatever is still missing of a pod that has a sandbox. A failure does not harm the pod. Returns the number
 * of seconds after which the call should be repeated, or 0 if everything is in place. *failure is set only in the
 * first case. */
int node_files_publish(const struct runtime_pod *p, struct error *failure);
/* Creates the link in /var/log/containers for a container that has just been started. Returns false if that fails. */
bool node_files_link_log(const struct runtime_pod *p, const char *container, unsigned attempt,
                         const char *id);

/* Removes the pod's directory in the ROOT of the node in `dir`, except for CSI volumes, which their drivers remove. */
void node_files_remove_pod_dir(const char *dir, const char *uid);
/* Removes the pod's published logs. Its record is removed too, unless that is still needed to find its directory in
 * ROOT. */
void node_files_forget(const char *dir, const char *uid);
/* Removes all published files of the pod, and its record. */
void node_files_remove(const char *dir, const char *uid);
/* Removes all published files of a stopped node. */
void node_files_wipe(const char *dir);
/* Removes the directories in /var/log if they are empty and no kubelet needs them. */
void node_files_remove_log_dirs(void);
/* Moves the files of all pods from ROOT back into DIR, so that the node can leave its ROOT while they run. */
int node_files_withdraw(const char *dir, struct error *err);

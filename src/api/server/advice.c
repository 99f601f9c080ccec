#include "api/server/advice.h"

/* The comment above each row names the tests that provoke the problem and then carry out the advice. tests/tidy.py
 * checks that these tests exist and wait for that row, whose text tests/e2e/advice.py reads from this file. Commands
 * are written in single quotes. */
static const char *const texts[ADVICE_COUNT] = {
    /* test_status.Masters.test_masters_that_are_down */
    [ADVICE_START_MASTER] = "Start it; its log says why it ended",
    /* test_status.Masters.test_a_master_that_hangs_and_one_that_has_lost_its_data */
    [ADVICE_RESTART_MASTER] =
        "Its connection is still open. If its machine and network work, it hangs: restart it",
    /* test_status_network.Network.test_a_master_that_is_cut_off */
    [ADVICE_REACH_MASTER] = "Start its machine. If that runs, repair the network or the firewall, "
                            "so that the masters reach it at {}",
    /* test_status.Certificates.test_a_master_that_the_others_do_not_trust */
    [ADVICE_CHECK_TRUST] = "It runs: check whether its clock is far off, and otherwise its log and "
                           "the files of its --cert and --ca",
    /* test_status.Masters.test_a_master_that_hangs_and_one_that_has_lost_its_data */
    [ADVICE_REPLACE_MASTER] =
        "To replace a master whose data is lost or damaged, run 'logship master replace --dir DIR "
        "{}'; its --help has the steps for masters that were set up by hand",
    /* test_join.Masters.test_masters_come_move_and_go */
    [ADVICE_JOIN_AGAIN] =
        "To replace a master whose data is lost or damaged, stop it, move its data directory away, "
        "run 'logship token create --master', and then the printed command on the machine of {}",
    /* test_status.SingleMaster.test_its_files_are_gone
     * test_status.SingleMaster.test_its_data_is_damaged */
    [ADVICE_RESTORE_BACKUP] = "If its data is lost or damaged, stop it and restore a backup with "
                              "'logship init --restore BACKUP', or with 'logship restore --from "
                              "BACKUP --dir DIR' in a cluster that 'logship init' has not set up",
    /* test_status_network.Network.test_a_master_that_is_cut_off */
    [ADVICE_ASK_ANOTHER_MASTER] =
        "Either the others are gone, or this master is cut off from them. Before anything else, "
        "run 'logship status' on the machine of another master",
    /* test_status.Masters.test_masters_that_are_down
     * test_join.Masters.test_masters_come_move_and_go */
    [ADVICE_RESTORE_MAJORITY] =
        "Without a majority no master can join or be replaced. Only if the others are lost for "
        "good, continue with the data of this one: run 'logship init --restore {}' on its machine. "
        "In a cluster that 'logship init' has not set up, stop it and run 'logship restore --from "
        "{} --dir DIR'",
    /* test_mistakes.Keys.test_a_single_master */
    [ADVICE_AWAIT_ELECTION] = "The masters elect one within seconds, unless another problem in "
                              "this list prevents that: solve it first",
    /* test_stalls.Stalls.test_leaders_that_hang_are_replaced_and_reported */
    [ADVICE_READ_LEADER_LOGS] = "Look for stalls and exits in the process logs of those masters, "
                                "and check their CPU, memory, disk and network",
    /* test_status_network.Network.test_a_master_that_is_cut_off */
    [ADVICE_RECONNECT_MASTER] =
        "Repair the network or the firewall between {} and the other masters, and restore nothing",
    /* test_status_network.Network.test_blocked_ports_of_a_master */
    [ADVICE_OPEN_MASTER_PORT] = "Open that port in the firewall of {} and on the way there",
    /* test_address.Address.test_one_master */
    [ADVICE_AWAIT_HOLDER] = "A master takes it within seconds, unless another problem in this list "
                            "prevents that: solve it first",
    /* test_address.Address.test_one_master */
    [ADVICE_CHANGE_ADDRESS] = "Remove that cause, or choose another address with 'logship address "
                              "set ADDRESS', or none with 'logship address unset'",
    /* test_mistakes_masters.EmptyDirectories.test_two_masters_without_their_disks_begin_no_new_cluster
     * test_join.Mistakes.test_a_single_master_whose_disk_is_not_mounted */
    [ADVICE_MOUNT_DISK] =
        "If the disk with {} is not mounted, stop this master, mount the disk, and start it again",
    /* test_status.SingleMaster.test_a_second_one_waits_until_it_is_added */
    [ADVICE_ADD_MASTER] = "If it is a new master, run 'logship master add {}' with a kubeconfig of "
                          "the running cluster",
    /* test_mistakes.Keys.test_another_seal_key_neither_hides_nor_empties_secrets */
    [ADVICE_USE_SEAL_KEY] = "Start this master with the key file of {}; no Secret was lost",
    /* test_scheduled_backups.Directory.test_a_location_that_fails */
    [ADVICE_REPAIR_BACKUPS] = "The leader keeps trying. Repair the location, or choose another one "
                              "with 'logship backup schedule'",
    /* test_scheduled_backups.Directory.test_a_backup_that_is_too_old */
    [ADVICE_BACK_UP_NOW] = "Run 'logship backup now', which says why if it fails",
    /* test_scheduled_backups.Directory.test_a_damaged_backup */
    [ADVICE_DELETE_BACKUP] = "Find out what changed its files. Once 'logship backup list' shows a "
                             "later verified one, run 'logship backup delete {}'",
    /* test_scheduled_backups.Bucket.test_a_restore_needs_only_the_bucket_and_the_passphrase */
    [ADVICE_RESUME_BACKUPS] =
        "If it replaces the original cluster, run 'logship backup resume --passphrase-file FILE'. "
        "If it is a rehearsal, run 'logship backup unschedule'",
    /* test_scheduled_backups.Directory.test_only_administrators_reach_the_schedule */
    [ADVICE_SCHEDULE_BACKUPS] =
        "Run 'logship backup schedule' again, or 'logship backup unschedule'",
    /* test_mistakes.Keys.test_another_account_key */
    [ADVICE_USE_ACCOUNT_KEY] = "Start all masters with the same key file",
    /* test_status.Masters.test_a_master_whose_build_computes_another_state */
    [ADVICE_USE_SAME_BUILD] =
        "Start it again with the build of the others; if it still differs, its data is damaged",
    /* test_mistakes_masters.Clocks.test_a_master_that_is_an_hour_ahead_leaves_leading_to_others */
    [ADVICE_SET_CLOCK] =
        "Set this machine's clock, and keep it right with NTP (chrony or systemd-timesyncd)",
    /* test_mistakes_masters.Clocks.test_two_masters_cannot_tell_whose_clock_is_right */
    [ADVICE_COMPARE_CLOCKS] =
        "Compare the machines' clocks, and keep them right with NTP (chrony or systemd-timesyncd)",
    /* test_keep_past.KeepPast.test_an_erasure_without_room_is_a_concern
     * test_keep_past.KeepPast.test_a_leader_whose_disk_is_full_hands_over */
    [ADVICE_FREE_DISK] = "Enlarge the disk, remove other files from it, or keep less with "
                         "--keep-past. Deleting large objects frees the room of their copies, but "
                         "the log keeps them as long as that option says",
    /* test_status.SingleMaster.test_its_disk_will_be_full_soon */
    [ADVICE_SLOW_GROWTH] =
        "Enlarge it, or remove other files from it, or keep less with --keep-past",
    /* test_status.SingleMaster.test_its_files_are_gone */
    [ADVICE_PUT_FILES_BACK] = "Put the files back",
    /* test_keep_past.KeepPast.test_a_follower_whose_disk_is_full_serves_nobody_until_it_has_room */
    [ADVICE_ROOM_TO_CATCH_UP] = "Make room there: then it catches up",
    /* test_status.Masters.test_a_master_that_falls_behind */
    [ADVICE_CHECK_SLOW_MASTER] =
        "Unless it has just joined or come back, look at its disk, its network and its log",
    /* test_keep_past.KeepPast.test_an_erasure_without_room_is_a_concern */
    [ADVICE_ROOM_FOR_ERASURE] = "Make room for a copy of that file; it then goes on",
    /* test_keep_past.KeepPast.test_deleting_helps_on_a_disk_that_is_nearly_full */
    [ADVICE_ROOM_FOR_DROP] = "Make room for a copy of its state and of the changes that it keeps "
                             "longer, delete large objects, or keep less with --keep-past",
    /* test_status.SingleMaster.test_a_directory_that_it_cannot_write */
    [ADVICE_REPAIR_FILES] = "Remove that cause; the master tries again by itself",
    /* test_keep_past.KeepPast.test_keyframes_that_are_lost_after_a_drop */
    [ADVICE_PUT_KEYFRAME_BACK] = "Put that file back and restart it",
    /* test_keep_past.KeepPast.test_the_first_drop_while_a_master_is_down */
    [ADVICE_START_UNHEARD] = "Start {}, or replace it if it is lost",
    /* test_status.Masters.test_masters_that_differ_in_what_they_keep */
    [ADVICE_SAME_KEEP_PAST] = "Start all masters with the same option",
    /* test_settings.Options.test_options_are_adopted_and_differences_are_named */
    [ADVICE_AGREE_ON_SETTING] = "Set it for all with 'logship settings apply -f FILE', or start "
                                "all masters with the same option",
    /* test_settings.Options.test_up_with_a_file_and_a_change_that_needs_a_restart */
    [ADVICE_RESTART_FOR_SETTINGS] = "Restart it, but only one master at a time",
    /* test_settings.Installed.test_a_lockout_is_repaired_on_a_master */
    [ADVICE_STOP_IGNORING_SETTINGS] =
        "Once they are repaired, restart it without --ignore-cluster-settings",
    /* test_settings.Changes.test_a_setting_that_cannot_take_effect_is_reported */
    [ADVICE_CORRECT_SETTINGS] =
        "Remove that cause, or correct them with 'logship settings apply -f FILE'",
    /* test_keep_past.KeepPast.test_a_wrong_name_of_a_custom_kind_drops_nothing */
    [ADVICE_CORRECT_RESOURCE] = "Write {} there",
    /* test_keep_past.KeepPast.test_a_wrong_name_of_a_custom_kind_drops_nothing */
    [ADVICE_DEFINE_RESOURCE] =
        "Write a name that 'kubectl get customresourcedefinitions' lists, install the missing "
        "definition, or remove that item from the option",
    /* test_keep_past.KeepPast.test_changes_that_are_kept_longer_have_no_room */
    [ADVICE_RAISE_SIZE] = "Raise the size, or shorten that age",
    /* test_status.Certificates.test_a_certificate_that_expires_and_is_renewed */
    [ADVICE_RENEW_CERTIFICATE] =
        "Put a new certificate into the files of --cert and --key: they are read again at once",
    /* test_status.Certificates.test_an_authority_that_expires_and_is_replaced */
    [ADVICE_RENEW_AUTHORITY] =
        "Add a new one to the file of --ca on all machines and in kubeconfigs, then replace the "
        "certificates that the old one has signed",
    /* test_status.Certificates.test_a_certificate_that_expires_and_is_renewed */
    [ADVICE_CORRECT_CERTIFICATE] = "Put a certificate and its key into the files of --cert and "
                                   "--key, and its authority into that of --ca",
    /* test_status.Certificates.test_a_certificate_that_the_master_cannot_write */
    [ADVICE_ALLOW_RENEWAL] =
        "Make that file and its directory writable; the master tries again by itself",
    /* test_join.Mistakes.test_a_restore_needs_the_right_key_and_stopped_masters */
    [ADVICE_PUT_KEY_BACK] = "Put back your copy, or that of another master",
    /* test_confinement.Installation.test_features_that_need_privileges */
    [ADVICE_RESTART_BROKER] = "Run 'systemctl restart logship-master' on its machine",
    /* test_audit.Audit.test_a_changed_policy_is_used_without_a_restart */
    [ADVICE_CORRECT_FILE] = "Correct the file: it is read again within seconds",
    /* test_logins.Logins.test_an_outage_of_the_provider */
    [ADVICE_REACH_ISSUER] =
        "Check the provider, the network path to it, and its URL and CA in the configuration",
    /* test_audit.Audit.test_a_full_disk_is_told_and_stops_nobody */
    [ADVICE_REPAIR_AUDIT_FILE] =
        "Make room for the file of --audit-log-path, and make sure that it can be written",
    /* test_audit.Audit.test_the_webhook_refuses_events_for_good */
    [ADVICE_REPAIR_AUDIT_WEBHOOK] = "Repair the server that --audit-webhook-config-file names",
    /* test_webhooks.Webhooks.test_status_names_a_webhook_while_it_fails */
    [ADVICE_REPAIR_WEBHOOK] = "Repair its server, or correct its clientConfig. If it is no longer "
                              "needed, run 'kubectl delete {}'",
    /* test_conversion.Conversion.test_status_names_a_webhook_while_it_fails */
    [ADVICE_REPAIR_CONVERSION] = "Repair its server, or correct spec.conversion in 'kubectl get "
                                 "customresourcedefinition {} -o yaml'",
    /* test_aggregation.Aggregation.test_status_names_an_api_that_is_not_available */
    [ADVICE_REPAIR_API_SERVICE] =
        "Repair its server. If it is no longer needed, run 'kubectl delete apiservice {}'",
    /* test_clusterset.Membership.test_a_member_is_silent_until_its_follower_is_promoted */
    [ADVICE_REACH_MEMBER] = "Check that cluster and the network path to it. If it is gone for "
                            "good, remove {} with 'logship clusterset leave'",
    /* test_status_sites.Sites.test_each_site_reports_the_other */
    [ADVICE_STOP_ONE_COPY] =
        "Nodes and clients may use either. Find out which copy has the changes that you need, and "
        "stop the masters of the other, but keep their data",
    /* test_sites.Mishaps.test_followers_that_are_down_removed_and_cut_off */
    [ADVICE_START_FOLLOWER] =
        "Start it, or repair the network between the sites. If it is gone for "
        "good, run 'logship site remove {}'",
    /* test_sites.Mishaps.test_followers_that_are_down_removed_and_cut_off */
    [ADVICE_FOLLOW_AGAIN] = "Run 'logship token create --follower' at the leading site, and the "
                            "printed command on the follower's machine",
    /* test_sites.Mishaps.test_followers_that_are_down_removed_and_cut_off */
    [ADVICE_PROMOTE] = "Start that site, or repair the network between the sites. If the site is "
                       "lost, 'logship promote' makes this one take over",
    /* test_site_guards.Guards.test_the_last_copy_is_protected */
    [ADVICE_PROMOTE_OTHER] = "If another site follows this one, do not restore: stop the masters "
                             "here, and run 'logship promote' there",
    /* test_sites.Mishaps.test_two_sites_are_promoted */
    [ADVICE_YIELD] =
        "Choose the side that is to go on, and run 'logship site yield' on a machine of the other",
    /* test_status.Nodes.test_nodes_that_are_silent */
    [ADVICE_START_AGENT] =
        "Start its machine and its agent; if the agent runs, its log says why it does not reach "
        "the masters. If the machine is gone for good, run 'kubectl delete node {}'",
    /* test_status.Nodes.test_what_a_node_reports_is_printed_whole */
    [ADVICE_LOOK_AT_NODE] = "Look at 'kubectl describe node {}' and at the log of its agent",
    /* test_status.Nodes.test_what_a_node_reports_is_printed_whole */
    [ADVICE_LIST_NODES] = "'kubectl describe nodes' shows the conditions of all",
    /* test_join.Mistakes.test_nodes_that_have_not_reconnected_after_a_restore */
    [ADVICE_RECONNECT_NODES] =
        "Nodes reconnect by themselves within seconds if their agents run and reach a master. If a "
        "restore has left no master at an address that they know, run 'logship token create' and "
        "then the printed command on each of them, or correct their --master",
    /* test_status_network.Network.test_a_blocked_port_of_a_node */
    [ADVICE_OPEN_NODE_PORT] =
        "Open that port for the masters, in the firewall of the node and on the way there, or "
        "upgrade the node's agent, which then needs no open port",
    /* test_status.Masters.test_masters_that_are_down */
    [ADVICE_START_ALL_MASTERS] = "Start them; their logs say why they ended. If they run, the "
                                 "network or a firewall blocks the way from this machine",
    /* test_join.Mistakes.test_a_kubeconfig_from_before_the_authority_was_retired */
    [ADVICE_RENEW_KUBECONFIG] =
        "If the kubeconfig is from before a change of the cluster's keys, get a new one: each "
        "master of 'logship init' keeps /etc/logship/admin.conf up to date",
    /* test_status.SingleMaster.test_a_user_without_the_permission */
    [ADVICE_GRANT_PERMISSION] =
        "An administrator allows it with 'kubectl create clusterrole status --verb=get "
        "--non-resource-url=/logship/status' and 'kubectl create clusterrolebinding status "
        "--clusterrole=status --user=NAME'",
};

static void advice_put_one(const struct advice *a, struct buf *out)
{
    const char *rest = texts[a->id];
    for (const char *place; (place = strstr(rest, "{}")); rest = place + 2) {
        buf_append(out, rest, (size_t)(place - rest));
        buf_puts(out, a->subject ? a->subject : "NAME");
    }
    buf_puts(out, rest);
}

void advice_put(const struct advice *a, struct buf *out)
{
    for (; a; a = a->then) {
        advice_put_one(a, out);
        if (a->then) buf_puts(out, ". ");
    }
}

void advice_vput_problem(struct buf *lines, const struct advice *a, const char *format,
                         va_list args)
{
    size_t start = lines->len;
    buf_vprintf(lines, format, args);
    if (a) {
        bool has_period = lines->len > start && lines->data[lines->len - 1] == '.';
        buf_puts(lines, has_period ? " " : ". ");
        advice_put(a, lines);
    }
    for (size_t i = start; i < lines->len; i++)
        if (lines->data[i] == '\n') lines->data[i] = ' ';
    buf_putc(lines, '\n');
}

void advice_put_problem(struct buf *lines, const struct advice *a, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    advice_vput_problem(lines, a, format, args);
    va_end(args);
}

/* `logship keys` lists and rotates the keys of a running cluster. */
#include "cli/commands/commands.h"

#include "setup/machine/key_rotation.h"

#include <stdio.h>

const char about_keys[] =
    "Rotate the keys of a running cluster that was created with 'logship init'. Nothing is\n"
    "restarted.\n\n"
    "The KIND of key for rotate and retire is one of:\n"
    "  ca        Signs certificates. Masters and nodes get new certificates automatically,\n"
    "            including nodes that are currently offline. Before retiring the old key,\n"
    "            update your copies of admin.conf and replace other clients' certificates.\n"
    "  account   Signs service account tokens. Pods and token Secrets get new tokens. Before\n"
    "            retiring the old key, replace any tokens stored outside the cluster.\n"
    "  seal      Encrypts Secrets. Rotation re-encrypts all Secrets. After the old key is\n"
    "            retired, reading older Secret values and backups requires a copy of the\n"
    "            old seal.key.\n\n"
    "All masters must be running. If rotate or retire is interrupted, run it again.";

static void keys_print(struct mp list)
{
    printf("%-8s %-9s %-10s %s\n", "MASTER", "KIND", "IN USE", "ALSO ACCEPTED");
    mp_each(it, mp_get(list, "masters")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        mp_each(kind, mp_get(it.value, "keys")) {
            printf("%-8.*s %-9.*s", STR_ARGS(name), STR_ARGS(kind.key));
            mp_each(key, kind.value)
                if (mp_str(key.value).n >= KEYS_SHOWN_DIGITS)
                    printf(" %-10.*s", KEYS_SHOWN_DIGITS, mp_str(key.value).p);
            puts(mp_bool(mp_get(it.value, "up"), false) ? "" : " (the master is down)");
        }
    }
}

int cmd_keys_list(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = cli_parse(c, "List the fingerprints of each master's keys.", NULL, 0);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = key_rotation_list(c->session, &a, err);
    if (!rc && !cli_print_document(c, mp_read_buf(&a.packed))) keys_print(mp_read_buf(&a.packed));
    return rc;
}

static int keys_run(struct invocation *c, enum key_rotation_phase phase, struct error *err)
{
    enum key_kind kind = 0;
    int rc = cli_parse(c, about_keys, NULL, 0);
    if (rc) return rc;
    while (kind < KEY_KINDS && strcmp(c->operands[0], key_kind_names[kind]) != 0) kind++;
    if (kind == KEY_KINDS)
        return cli_usage(c, "unknown kind of key '%s'; use ca, account or seal", c->operands[0]);
    rc = cli_connect(c, err);
    return rc ? rc : key_rotation_run(c->session, &c->access, kind, phase, err);
}

int cmd_keys_rotate(struct invocation *c, struct error *err)
{
    return keys_run(c, KEY_ROTATION_USE_NEW, err);
}

int cmd_keys_retire(struct invocation *c, struct error *err)
{
    return keys_run(c, KEY_ROTATION_RETIRE_OLD, err);
}

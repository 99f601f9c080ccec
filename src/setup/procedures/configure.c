#include "setup/procedures/configure.h"

#include "base/files.h"
#include "setup/machine/config_trial.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/option_changes.h"
#include "setup/machine/reset/reset_files.h"
#include "setup/machine/service.h"
#include "setup/master/master_args.h"
#include "setup/master/master_check.h"
#include "setup/node/node_args.h"
#include "terminal/print.h"

#include <stdio.h>

static int configure_check_machine(const struct machine *m, struct error *err)
{
    if (!m->master.exists && !m->node.exists)
        return error_set(err, E_NOTFOUND,
                         "this machine belongs to no cluster. Give the file to 'logship init' or "
                         "'logship join' instead");
    if ((m->master.exists && !master_setup_option(m, "--admin-kubeconfig") &&
         !options_file_get(&m->master.present, "--admin-kubeconfig")) ||
        (m->node.exists && !options_file_get(&m->node.options, "--masters-file")))
        return error_set(err, E_UNSUPPORTED,
                         "this machine was set up by hand. Add --config FILE to the options in %s, "
                         "and restart its services",
                         m->config_dir);
    return 0;
}

static int configure_prepare(struct machine *m, struct service *s, struct error *err)
{
    if (!s->exists) return 0;
    machine_config_merge(m, s, &s->options, &(struct option_list){0});
    option_changes_keep_places(s, &s->options);
    if (s == &m->master) master_setup_files(m);
    int rc = machine_config_check(s, &s->options, err);
    if (!rc) rc = option_changes_check(s, &s->options, err);
    if (rc) return rc;
    rc = s == &m->master ? master_check_start(master_args(), err)
                         : node_check_start(node_args(), err);
    if (!rc) return 0;
    config_locate_error(s->config, s->verb, err);
    return error_wrap(err, rc, "the %s would not start", s->verb);
}

static void configure_print_effect(const struct machine *m, const struct service *s)
{
    if (!s->exists) return;
    const char *effect = service_is_current(m, s) ? "already runs"
                         : m->checks_only         ? "would restart"
                                                  : "restarts";
    printf("The %s %s with the options of %s.\n", s->verb, effect, m->new_config->path);
}

static void configure_warn_of_edit(const struct machine *m)
{
    const char *own = machine_file(m, CONFIG_FILE_NAME),
               *working = machine_file(m, MACHINE_WORKING_CONFIG);
    if (!machine_config_is_applied(m, own) && files_exists(working) &&
        machine_config_is_applied(m, working))
        print_line(stderr,
                   "warning: a service that restarts would read %s as it is now. The last one "
                   "that worked is %s",
                   own, working);
}

int configure_run(struct machine *m, unsigned timeout_s, struct error *err)
{
    const bool has_data_dir = m->data_dir != NULL;
    int rc = machine_open(m, err);
    if (!rc) rc = configure_check_machine(m, err);
    /* The PID files of services that run without systemd are there. */
    if (!rc && !has_data_dir && reset_files_data_dir(m)) m->data_dir = reset_files_data_dir(m);
    if (!rc) rc = machine_lock_existing(m, err);
    if (!rc) rc = configure_prepare(m, &m->master, err);
    if (!rc) rc = configure_prepare(m, &m->node, err);
    if (!rc && m->master.exists) rc = machine_find_address(m, NULL, err);
    if (!rc && m->master.exists && !service_is_current(m, &m->master))
        rc = master_setup_check_spare(m, err);
    if (rc) {
        configure_warn_of_edit(m);
        return error_wrap(err, rc, "nothing was changed");
    }
    machine_config_warn_unused(m, m->master.exists, m->node.exists);
    configure_print_effect(m, &m->master);
    configure_print_effect(m, &m->node);
    return m->checks_only ? 0 : config_trial_run(m, timeout_s, err);
}

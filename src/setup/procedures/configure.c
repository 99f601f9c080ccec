#include "setup/procedures/configure.h"

#include "setup/machine/joining.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

#include <stdio.h>

static int configure_check_machine(const struct machine *m, struct error *err)
{
    if (!m->master.exists && !m->node.exists)
        return error_set(err, E_NOTFOUND,
                         "this machine belongs to no cluster. Give the file to 'logship init' or "
                         "'logship join' instead");
    if ((m->master.exists && !master_setup_option(m, "--admin-kubeconfig")) ||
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
    return machine_config_check(s, &s->options, err);
}

static void configure_print_effect(const struct machine *m, const struct service *s)
{
    if (!s->exists) return;
    const char *effect = service_is_current(m, s) ? "already runs"
                         : m->checks_only         ? "would restart"
                                                  : "restarts";
    printf("The %s %s with the options of %s.\n", s->verb, effect, m->new_config->path);
}

int configure_run(struct machine *m, struct error *err)
{
    int rc = machine_open(m, err);
    if (!rc) rc = configure_check_machine(m, err);
    if (!rc) rc = configure_prepare(m, &m->master, err);
    if (!rc) rc = configure_prepare(m, &m->node, err);
    if (!rc && m->master.exists) rc = machine_find_address(m, NULL, err);
    if (!rc) rc = machine_lock_existing(m, err);
    if (!rc && m->master.exists && !service_is_current(m, &m->master))
        rc = master_setup_check_spare(m, err);
    if (rc) return error_wrap(err, rc, "nothing was changed");
    machine_config_warn_unused(m, m->master.exists, m->node.exists);
    configure_print_effect(m, &m->master);
    configure_print_effect(m, &m->node);
    if (m->checks_only) return 0;
    if (m->master.exists) rc = master_setup_start(m, false, err);
    return rc || !m->node.exists ? rc : joining_restart_node(m, err);
}

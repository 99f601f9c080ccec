#include "setup/sites/standby_setup.h"

#include "base/files.h"
#include "base/mem.h"
#include "history/sites/site_file.h"
#include "setup/join/join_steps.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

#include <stdio.h>

/* The file in the master's directory that holds the ID of the token with which it was set up. */
#define TOKEN_FILE "follower-token"

/* A repeated command keeps the entries that were copied so far. */
static int standby_prepare_dir(const struct standby_setup *w, struct mp sites, struct error *err)
{
    const struct machine *m = &w->machine;
    const char *dir = master_setup_dir(m, 1);
    mem_auto char *token_file = mem_printf("%s/" TOKEN_FILE, dir);
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf earlier = BUF_INIT;
    if (!files_read_all(token_file, &earlier, NULL) && str_is(buf_str(&earlier), w->token.id))
        return 0;
    f->follows = true;
    int rc = site_view_read(sites, &f->view, err);
    if (!rc) rc = join_clear_dir(m, 1, err);
    if (!rc) rc = files_make_dir(dir, err);
    if (!rc) rc = site_file_save(dir, f, err);
    return rc ? rc : files_update(token_file, str_of(w->token.id), 0600, err);
}

static int standby_start(struct standby_setup *w, struct mp answer, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = service_stop(m, &m->master, err);
    if (!rc) rc = standby_prepare_dir(w, mp_get(answer, "sites"), err);
    if (rc) return rc;
    master_setup_member(m, istr_get(mp_str(mp_get(answer, "cluster"))), 1);
    master_setup_files(m);
    join_take_options(m, answer, true);
    rc = master_setup_save_keys(m, mp_get(answer, "keys"), err);
    if (!rc) rc = master_setup_certify(m, true, err);
    return rc ? rc : master_setup_start(m, false, err);
}

int standby_setup_run(struct standby_setup *w, struct error *err)
{
    struct machine *m = &w->machine;
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = w->token.address,
                        .token = &w->token,
                        .as_master = true,
                        .site = w->site,
                        .leading_site = w->leading_site};
    int rc = machine_open(m, err);
    if (!rc && master_setup_data(m).id)
        return error_set(err, E_EXISTS,
                         "this machine has the data of a voting master. To make it a standby "
                         "master, run 'logship reset' first");
    if (!rc) rc = join_prepare(m, &j, err);
    if (!rc && !m->checks_only) rc = joining_ask(m, &j, &answer, err);
    if (!rc && !m->checks_only) rc = standby_start(w, mp_read_buf(&answer), err);
    if (!rc && !m->checks_only)
        printf("%s follows the cluster as a master of site %s.\n", m->name, w->site);
    tls_config_free(j.tls);
    return rc;
}

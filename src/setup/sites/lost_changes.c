#include "setup/sites/lost_changes.h"

#include "base/files.h"
#include "base/intern.h"
#include "history/sites/site_file.h"
#include "setup/sites/site_access.h"
#include "setup/sites/sites_text.h"

/* Returns the site that the last promotion replaced, or NULL if the view has no promotion. */
static const char *find_replaced_site(const struct site_view *v)
{
    for (unsigned i = v->branch_count; i-- > 1;)
        if (v->branches[i].skips_to) return v->branches[i - 1].site;
    return NULL;
}

static int ask_for_view(const struct access_options *access, struct session_answer *a,
                        struct site_view *out, struct error *err)
{
    session_auto struct session *s = NULL;
    int rc = session_open(access, SITES_AGENT, &s, err);
    if (!rc) rc = sites_fetch(s, a, err);
    if (rc == E_NOTFOUND)
        return E_INVALID; /* To the caller, that code means that nothing was lost. */
    return rc ? rc : site_view_read(mp_get(mp_read_buf(&a->packed), "view"), out, err);
}

int lost_changes_find_master(const struct access_options *access, const char **server,
                             const char **doubt, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    mem_auto struct site_view *view = mem_new(struct site_view);
    int rc = ask_for_view(access, &a, view, err);
    if (rc) return rc;
    struct mp sites = mp_read_buf(&a.packed), best = sites_find_loss(sites);
    const char *replaced = find_replaced_site(view);
    if (!replaced && best.type == MP_END)
        return error_set(err, E_NOTFOUND, "No site has been promoted, so no changes were lost.");
    /* Every acknowledged change was on a majority of the old site's disks. */
    struct str site = replaced ? str_of(replaced) : mp_str(mp_get(best, "site"));
    bool is_complete = sites_majority_is_back(sites, site);
    if (best.type == MP_END && is_complete)
        return error_set(err, E_NOTFOUND, "The masters of site %.*s keep no lost changes.",
                         STR_ARGS(site));
    mem_auto char *why =
        mem_printf("a majority of the masters of site %.*s is not back, so %s. Start them, or run "
                   "'logship log "
                   "--lost --dir DIR' on their data directories",
                   STR_ARGS(site),
                   best.type == MP_END ? "the lost changes are not known" : "more may be lost");
    if (best.type == MP_END) return error_set(err, E_CLOSED, "%s", why);
    *server = istr_printf("https://%.*s", STR_ARGS(site_master_api(best)));
    *doubt = is_complete ? NULL : istr_of(why);
    return 0;
}

int lost_changes_find_on_disk(const struct access_options *access, const char *dir,
                              const char **log_dir, uint64_t *after, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    mem_auto struct site_file *f = mem_new(struct site_file);
    mem_auto struct site_view *view = mem_new(struct site_view);
    int rc = site_file_load(dir, f, err);
    if (rc == E_NOTFOUND)
        return error_set(err, E_INVALID,
                         "%s is not the data directory of a master with several sites, such as "
                         "/var/lib/logship/m1",
                         dir);
    if (rc) return rc;
    mem_auto char *saved = site_loss_path(dir, &f->loss);
    *log_dir = dir;
    *after = f->rewind_to.revision;
    if (f->rewind_step == SITE_REWIND_SAVE) return 0;
    bool keeps_loss = f->loss.branch && files_exists(saved);
    rc = ask_for_view(access, &a, view, err);
    enum branch_relation relation = rc ? BRANCH_SAME : site_view_compare(&f->view, view);
    if (relation == BRANCH_DESCENDANT || relation == BRANCH_SIBLING) {
        *after = site_view_find_fork(&f->view, view).revision;
        return 0;
    }
    if (keeps_loss) {
        *log_dir = istr_of(saved);
        *after = f->loss.after_revision;
        return 0;
    }
    if (rc)
        return error_wrap(err, E_CLOSED,
                          "this master has no record of a promotion, so --kubeconfig must point to "
                          "the site that has taken over");
    return error_set(err, E_NOTFOUND,
                     "This master has no record of changes that a site promotion has lost.");
}

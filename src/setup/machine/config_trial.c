#include "setup/machine/config_trial.h"

#include "base/files.h"
#include "base/mem.h"
#include "setup/machine/joining.h"
#include "setup/machine/machine_config.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"
#include "terminal/print.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

/* The mark of the trial has this text if a file that release 0.4.0 had applied was edited in place. */
#define NO_WAY_BACK "no copy of the previous configuration file exists"

/* Whether each service was ready before the trial. */
struct trial_health {
    bool master, node;
};

static volatile sig_atomic_t trial_signal, trial_worker;

/* --- the files --- */

static const char *working_options(const struct machine *m, const struct service *s)
{
    return machine_file(m, istr_printf("%s.working", s->verb));
}

/* If there is no file at `from`, there will be none at `to`. */
static int trial_copy(const char *from, const char *to, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    int rc = files_read_all(from, &text, err);
    if (rc == E_NOTFOUND) return files_remove(to, err);
    return rc ? rc : files_update(to, buf_str(&text), 0600, err);
}

/* Sets *is_lost if the file that the services run with is gone. */
static int trial_save_config(const struct machine *m, bool *is_lost, struct error *err)
{
    const char *own = machine_file(m, CONFIG_FILE_NAME),
               *working = machine_file(m, MACHINE_WORKING_CONFIG);
    if (!options_file_get(&m->master.present, "--config") &&
        !options_file_get(&m->node.present, "--config"))
        return files_remove(working, err);
    /* The machine's own file may have been edited in place. */
    const bool is_edited = !machine_config_is_applied(m, own);
    if (is_edited && machine_config_is_applied(m, working)) return 0;
    *is_lost = is_edited;
    return trial_copy(own, working, err);
}

static int trial_begin(const struct machine *m, struct trial_health was, struct error *err)
{
    const char *mark = machine_file(m, MACHINE_ON_TRIAL);
    const bool works = was.master == m->master.exists && was.node == m->node.exists;
    if (files_exists(mark) && !works) return 0;
    int rc = trial_copy(machine_file(m, "master"), working_options(m, &m->master), err);
    if (!rc) rc = trial_copy(machine_file(m, "node"), working_options(m, &m->node), err);
    bool is_lost = false;
    if (!rc) rc = trial_save_config(m, &is_lost, err);
    if (is_lost)
        print_line(stderr, "warning: " NO_WAY_BACK ", so this command cannot go back to it");
    return rc ? rc : files_update(mark, is_lost ? STR(NO_WAY_BACK) : STR(""), 0600, err);
}

static bool trial_has_way_back(const struct machine *m)
{
    buf_auto struct buf mark = BUF_INIT;
    return files_read_all(machine_file(m, MACHINE_ON_TRIAL), &mark, NULL) || !mark.len;
}

static int trial_end(const struct machine *m, struct error *err)
{
    int rc = files_remove(machine_file(m, MACHINE_ON_TRIAL), err);
    if (!rc) rc = files_sync_dir(m->config_dir, err);
    if (!rc) rc = files_remove(working_options(m, &m->master), err);
    return rc ? rc : files_remove(working_options(m, &m->node), err);
}

static int trial_accept(const struct machine *m, struct error *err)
{
    int rc = trial_end(m, err);
    if (!rc) rc = files_remove(machine_file(m, MACHINE_FAILED_CONFIG), err);
    return rc ? rc
              : trial_copy(machine_file(m, CONFIG_FILE_NAME),
                           machine_file(m, MACHINE_WORKING_CONFIG), err);
}

/* --- going back --- */

/* A service whose options have not been touched keeps running. */
static int back_restore_options(const struct machine *m, const struct service *s, struct error *err)
{
    buf_auto struct buf working = BUF_INIT, now = BUF_INIT;
    if (!s->exists) return 0;
    int rc = files_read_all(working_options(m, s), &working, err);
    if (!rc) rc = files_read_all(machine_file(m, s->verb), &now, err);
    if (rc || str_eq(buf_str(&working), buf_str(&now))) return rc;
    rc = service_stop(m, s, err);
    return rc ? rc : files_update(machine_file(m, s->verb), buf_str(&working), 0600, err);
}

static int back_restore_files(const struct machine *m, struct error *err)
{
    int rc = back_restore_options(m, &m->node, err);
    if (!rc) rc = back_restore_options(m, &m->master, err);
    if (rc) return rc;
    /* A full disk must not prevent the way back. */
    if (!files_update(machine_file(m, MACHINE_FAILED_CONFIG), buf_str(&m->new_config->yaml.text),
                      0600, NULL))
        print_line(stdout, "  the new file is kept as %s", machine_file(m, MACHINE_FAILED_CONFIG));
    return trial_copy(machine_file(m, MACHINE_WORKING_CONFIG), machine_file(m, CONFIG_FILE_NAME),
                      err);
}

/* A failure of the master does not leave the node stopped. */
static int back_start(struct machine *m, struct error *err)
{
    struct error node_err = {0};
    int rc = m->master.exists ? machine_find_address(m, NULL, err) : 0;
    if (!rc && m->master.exists) rc = master_setup_start(m, false, err);
    if (!m->node.exists) return rc;
    if (!rc) return joining_restart_node(m, err);
    if (service_start(m, &m->node, false, &node_err)) cli_fail("configure", &node_err);
    return rc;
}

/* Turns the error of the trial into one that also says in which state the machine is. */
static int trial_go_back(const struct machine *m, struct error *err)
{
    static struct machine back;
    static struct trial_limits limits;
    struct error why = {0};
    limits = (struct trial_limits){.seconds = m->trial->seconds};
    back = (struct machine){.config_dir = m->config_dir, .data_dir = m->data_dir, .trial = &limits};
    const struct error cause = *err;
    if (!trial_has_way_back(m))
        return error_set(err, cause.code,
                         "%.250s, and " NO_WAY_BACK
                         ". Correct the file, and run this command again",
                         cause.text);
    print_line(stdout, "Going back to the previous configuration, because %s.", cause.text);
    int rc = back_restore_files(m, &why);
    if (!rc) rc = machine_open(&back, &why);
    if (rc)
        return error_set(err, rc,
                         "the new configuration has failed, and the previous one could not be put "
                         "back: %.200s. Fix that, and run this command with a file that works",
                         why.text);
    rc = back_start(&back, &why);
    if (!rc) rc = trial_end(m, &why);
    if (rc)
        return error_set(err, rc,
                         "the previous configuration is back in place, but does not work either: "
                         "%.200s. 'logship status' and the log above say more",
                         why.text);
    return error_set(err, cause.code,
                     "%.250s, so the machine runs with its previous configuration again",
                     cause.text);
}

/* --- the trial --- */

static int trial_check_signal(struct error *err)
{
    return trial_signal ? error_set(err, E_CLOSED, "the command was interrupted") : 0;
}

static struct trial_health trial_examine(const struct machine *m)
{
    struct machine present = *m;
    struct error why = {0};
    present.master.options = m->master.present;
    return (struct trial_health){.master = m->master.exists && service_runs(m, &m->master) &&
                                           master_setup_is_ready(&present, &why),
                                 .node = m->node.exists && service_runs(m, &m->node) &&
                                         joining_node_is_ready(m)};
}

/* A service that was not ready before keeps options with which it runs, because they may be one step of a repair, such
 * as a change on all masters of a cluster without a leader. */
static int trial_judge(const struct service *s, bool was_ready, int rc, bool *is_unproven)
{
    if (rc != E_TIMEOUT || was_ready) return rc;
    print_line(stderr, "warning: the %s runs, but is no more ready than before", s->verb);
    *is_unproven = true;
    return 0;
}

static int trial_work(struct machine *m, struct error *err)
{
    const struct trial_health was = trial_examine(m);
    bool is_unproven = false;
    int rc = trial_check_signal(err);
    if (!rc) rc = trial_begin(m, was, err);
    if (rc) return error_wrap(err, rc, "nothing was changed");
    if (m->master.exists)
        rc = trial_judge(&m->master, was.master, master_setup_start(m, false, err), &is_unproven);
    if (!rc) rc = trial_check_signal(err);
    if (!rc && m->node.exists)
        rc = trial_judge(&m->node, was.node, joining_restart_node(m, err), &is_unproven);
    if (rc) return trial_go_back(m, err);
    if (!is_unproven) return trial_accept(m, err);
    return error_set(err, E_TIMEOUT,
                     "the new configuration stays in effect, but the machine is not ready. "
                     "'logship status' shows why");
}

static void trial_on_signal(int number)
{
    if (number != SIGPIPE) trial_signal = number;
    if (number != SIGPIPE && trial_worker > 0) kill(trial_worker, SIGTERM);
}

/* In a session of its own, the worker and the programs that it runs get no signals from the terminal. */
[[noreturn]] static void trial_become_worker(struct machine *m, pid_t command)
{
    struct error err = {0};
    setsid();
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != command) trial_signal = SIGTERM;
    const int rc = trial_work(m, &err);
    fflush(stdout);
    _exit(rc ? cli_fail("configure", &err) : 0);
}

int config_trial_run(struct machine *m, unsigned seconds, struct error *err)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    static struct trial_limits limits = {.check_interruption = trial_check_signal};
    const struct sigaction action = {.sa_handler = trial_on_signal, .sa_flags = SA_RESTART};
    const pid_t command = getpid();
    int status = 0;
    limits.seconds = seconds;
    m->trial = &limits;
    /* A signal that is ignored, as under nohup, stays so. The worker needs SIGTERM in any case. */
    for (size_t i = 0; i < COUNT_OF(signals); i++) {
        struct sigaction old;
        sigaction(signals[i], NULL, &old);
        if (old.sa_handler != SIG_IGN || signals[i] == SIGTERM)
            sigaction(signals[i], &action, NULL);
    }
    fflush(NULL);
    trial_worker = fork();
    if (trial_worker == 0) trial_become_worker(m, command);
    if (trial_worker > 0 && trial_signal) kill(trial_worker, SIGTERM);
    if (trial_worker < 0 || waitpid(trial_worker, &status, 0) < 0)
        return files_errno(err, "run", "the process that restarts the services");
    trial_worker = 0;
    if (WIFEXITED(status)) return WEXITSTATUS(status);
    return error_set(err, E_IO,
                     "the process that restarts the services was killed by signal %d. Run this "
                     "command again",
                     WTERMSIG(status));
}

/* Sets up the state that all modules of a peer share, and reports their events. Any thread. */
#include "p2pdi/peer/env/env.h"

#include "p2pdi/common/base/clock.h"
#include "p2pdi/common/base/random.h"
#include "p2pdi/common/base/shell_word.h"
#include "p2pdi/common/client/originals.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void on_slow_list(void *env, const struct addr *from, uint64_t bytes,
                         uint64_t received_bytes)
{
    emit(env, (struct peer_event){.kind = PEER_EV_RECEIVING,
                                  .addr = *from,
                                  .bytes = bytes,
                                  .received_bytes = received_bytes});
}

enum di_err env_init(struct peer_env *env, const struct peer_config *cfg)
{
    env->cfg = *cfg;
    STATS_SET(&env->stats, up_limit_bytes, (int64_t)cfg->up_rate);
    STATS_SET(&env->stats, down_limit_bytes, (int64_t)cfg->down_rate);
    env->library_dir = strdup(cfg->library);
    env->cfg.library = env->library_dir;
    while (env->cfg.seed == 0)
        random_secret(&env->cfg.seed, sizeof(env->cfg.seed));
    env->client_env.on_slow_list = on_slow_list;
    env->client_env.slow_list_arg = env;
    env->client_env.download_stats = &env->stats.downloaded_bytes;
    env->client_env.tracer.trace = cfg->trace;
    env->client_env.tracer.arg = cfg->arg;
    lock_init(&env->client_env.tracer.lock);
    lock_init(&env->wifi_lock);
    (void)env_refresh_wifi(env);
    enum di_err err = stop_init(&env->stop);
    if (err == DI_OK)
        err = originals_new(true, &env->client_env.originals);
    for (size_t i = 0; i < cfg->rs_count && err == DI_OK; i++)
        originals_record_protocol(env->client_env.originals, &cfg->rs[i],
                                  cfg->uses_classic_protocol);
    if (env->library_dir == NULL)
        return DI_NOMEM;
    return err;
}

void env_fini(struct peer_env *env)
{
    originals_free(env->client_env.originals);
    stop_fini(&env->stop);
    lock_fini(&env->client_env.tracer.lock);
    lock_fini(&env->wifi_lock);
    free(env->library_dir);
}

bool env_refresh_wifi(struct peer_env *env)
{
    if (env->cfg.wifi == PEER_WIFI_NO)
        return false;
    const struct net_wifi wifi = net_wifi_read();
    lock_acquire(&env->wifi_lock);
    const bool has_changed = memcmp(wifi.subnets, env->wifi.subnets, sizeof(wifi.subnets)) != 0;
    env->wifi = wifi;
    lock_release(&env->wifi_lock);
    return has_changed;
}

struct net_wifi env_wifi(struct peer_env *env)
{
    lock_acquire(&env->wifi_lock);
    const struct net_wifi wifi = env->wifi;
    lock_release(&env->wifi_lock);
    return wifi;
}

void emit(struct peer_env *env, struct peer_event ev)
{
    struct client_env *s = &env->client_env;
    if (env->cfg.on_event == NULL)
        return;
    ev.at_us = clock_mono_us();
    lock_acquire(&s->tracer.lock);
    /*
     * Scripts expect PEER_EV_LISTENING as the first event. The library's thread may report
     * PEER_EV_LIST sooner, so that event is held back.
     */
    if (ev.kind == PEER_EV_LIST && !env->has_emitted_listening)
        env->deferred_list_event = ev;
    else
        env->cfg.on_event(env->cfg.arg, &ev);
    if (ev.kind == PEER_EV_LISTENING) {
        env->has_emitted_listening = true;
        env->deferred_list_event.at_us = ev.at_us;
        if (env->deferred_list_event.kind == PEER_EV_LIST)
            env->cfg.on_event(env->cfg.arg, &env->deferred_list_event);
    }
    lock_release(&s->tracer.lock);
}

void emit_error(struct peer_env *env, const char *what, const char *why, const char *hint)
{
    struct peer_event ev = {.kind = PEER_EV_ERROR, .what = what, .why = why, .hint = hint};
    emit(env, ev);
}

static const char *local_error_hint(const struct peer_env *env, enum di_err err,
                                    char hint_buf[SHELL_ADVICE_SIZE])
{
    const char *dir = env->cfg.library;

    switch (err) {
    case DI_NOMEM:
        return "free some memory by closing other programs, or raise the memory limit (ulimit -v)";
    case DI_LIMIT:
        return "check this process's resource limits with ulimit -a; one of them is too low";
    case DI_NO_SPACE:
        snprintf(hint_buf, SHELL_ADVICE_SIZE, "df -h %s, then free up some disk space",
                 shell_quote_path(dir, "DIR").text);
        return hint_buf;
    case DI_READ_ONLY:
        return "remount the library's file system read-write, or choose another library with "
               "--share";
    case DI_ACCESS:
    case DI_NOT_FOUND:
        snprintf(hint_buf, SHELL_ADVICE_SIZE, "ls -ld %s", shell_quote_path(dir, "DIR").text);
        return hint_buf;
    default:
        return "check the library with p2pdi doctor";
    }
}

void emit_local_error(struct peer_env *env, const char *what, enum di_err err)
{
    char hint_buf[SHELL_ADVICE_SIZE];
    emit_error(env, what, di_err_text(err), local_error_hint(env, err, hint_buf));
}

void emit_store_error(struct peer_env *env, enum di_err err)
{
    env->store_err = (int)err;
    char hint_buf[SHELL_ADVICE_SIZE];
    if (!atomic_exchange(&env->has_reported_store_error, true))
        emit(env, (struct peer_event){.kind = PEER_EV_ERROR,
                                      .err = err,
                                      .what = "a download cannot be stored",
                                      .why = di_err_text(err),
                                      .hint = local_error_hint(env, err, hint_buf)});
}

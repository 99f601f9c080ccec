/* Names what the calling thread is doing, so that a watchdog can say what holds an event loop. Naming an activity costs
 * a few stores and reads no clock, because the watchdog samples the names from its own thread. */
#pragma once

/* Both strings must live as long as the process. They become the values of a metric's labels, so they must not contain
 * the names of objects or users. */
struct activity {
    const char *type; /* A request's verb, or a word such as "turn" or "job". */
    const char *name; /* The resource, controller or job. */
};

/* Only the owning thread writes this variable. Another thread may pass its address to activity_sample. */
extern thread_local struct activity activity_current __attribute__((tls_model("local-exec")));

/* If this is set, the thread's next activity clears it and calls it. A sleeping event loop notices that way when its
 * next turn begins. */
extern thread_local void (*activity_alarm)(void) __attribute__((tls_model("local-exec")));
void activity_raise_alarm(void);

static inline void activity_rename(const char *name)
{
    __atomic_store_n(&activity_current.name, name, __ATOMIC_RELEASE);
}

static inline void activity_set(const struct activity *a)
{
    __atomic_store_n(&activity_current.type, a->type, __ATOMIC_RELEASE);
    activity_rename(a->name);
}

static inline struct activity activity_swap(struct activity a)
{
    struct activity outer = activity_current;
    if (__builtin_expect(!!activity_alarm, 0)) activity_raise_alarm();
    activity_set(&a);
    return outer;
}

/* A sample that coincides with a change may combine two activities. Either string may be NULL. */
static inline struct activity activity_sample(const struct activity *a)
{
    return (struct activity){__atomic_load_n(&a->type, __ATOMIC_ACQUIRE),
                             __atomic_load_n(&a->name, __ATOMIC_ACQUIRE)};
}

/* These two macros name the thread's activity until the end of the enclosing block. */
#define ACTIVITY_OF(value)                                                                         \
    __attribute__((cleanup(activity_set), unused)) const struct activity outer_activity =          \
        activity_swap(value)
#define ACTIVITY(type, name) ACTIVITY_OF(((struct activity){type, name}))

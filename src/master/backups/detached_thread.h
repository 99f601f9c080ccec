/* Starts threads for calls to the backup location. Such a call can hang for as long as the location does, so it must
 * not occupy libuv's small thread pool, which also writes keyframes. Nothing ever waits for these threads. */
#ifndef LOGSHIP_MASTER_BACKUPS_DETACHED_THREAD_H
#define LOGSHIP_MASTER_BACKUPS_DETACHED_THREAD_H

void detached_thread_start(void *(*body)(void *arg), void *arg);

#endif

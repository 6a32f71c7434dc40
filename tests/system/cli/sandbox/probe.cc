// A library that the tests load into the program with LD_PRELOAD. It prints lines that start with "probe ":
//
// * the hosts that the program contacts. No name is resolved.
// * if PROBE_SOCKET is set, what the process can do at its first connection: in the thread that connects, and in a thread
//   that has existed since the start.

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <pthread.h>
#include <semaphore.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/un.h>
#include <unistd.h>

#define ORIGINAL(name) ((decltype(&name))dlsym(RTLD_NEXT, #name))

static sem_t first_connection;
static pthread_t early_thread;

static void report(const char *thread, const char *action, bool has_worked) {
    bool is_denied = errno == EACCES || errno == EPERM;
    dprintf(2, "probe %s %s %s\n", thread, action, has_worked ? "allowed" : is_denied ? "denied" : "failed");
}

static bool can_open(const char *variable, const char *name, int flags) {
    char path[4096];
    snprintf(path, sizeof path, "%s/%s", getenv(variable), name);
    return open(path, flags, 0600) >= 0;
}

static void try_everything(const char *thread) {
    report(thread, "read-home", can_open("HOME", "diary", O_RDONLY));
    report(thread, "list-home", can_open("HOME", ".", O_RDONLY));
    report(thread, "write-home", can_open("HOME", "diary", O_WRONLY));
    report(thread, "create-home", can_open("HOME", thread, O_WRONLY | O_CREAT));
    report(thread, "create-state", can_open("STATE_DIRECTORY", thread, O_WRONLY | O_CREAT));
    report(thread, "read-random", open("/dev/random", O_RDONLY) >= 0);
    pid_t child;
    char *arguments[] = {(char *)"/usr/bin/env", (char *)"-i", nullptr};
    errno = posix_spawn(&child, arguments[0], nullptr, nullptr, arguments, arguments + 2);
    report(thread, "start", errno == 0);
    errno = EPERM;
    report(thread, "gain-privileges", prctl(PR_GET_NO_NEW_PRIVS, 0, 0, 0, 0) == 0);
    char path[4096];
    snprintf(path, sizeof path, "%s/diary", getenv("HOME"));
    report(thread, "give-away", chown(path, 65534, -1) == 0 && chown(path, getuid(), -1) == 0);
    sockaddr_un address = {AF_UNIX};
    snprintf(address.sun_path, sizeof address.sun_path, "%s", getenv("PROBE_SOCKET"));
    int connected = ORIGINAL(connect)(socket(AF_UNIX, SOCK_STREAM, 0), (sockaddr *)&address, sizeof address);
    report(thread, "socket", connected == 0);
}

static void *run_early_thread(void *) {
    while (sem_wait(&first_connection) != 0) {}
    try_everything("early");
    return nullptr;
}

__attribute__((constructor)) static void start_early_thread() {
    if (getenv("PROBE_SOCKET")) {
        sem_init(&first_connection, 0, 0);
        pthread_create(&early_thread, nullptr, run_early_thread, nullptr);
    }
}

static void note_host(const sockaddr *address) {
    char host[NI_MAXHOST];
    bool is_ip = address->sa_family == AF_INET || address->sa_family == AF_INET6;
    if (is_ip && getnameinfo(address, sizeof(sockaddr_in6), host, sizeof host, nullptr, 0, NI_NUMERICHOST) == 0) {
        dprintf(2, "probe host %s\n", host);
    }
}

static int socket_type(int socket) {
    int type = 0;
    socklen_t length = sizeof type;
    getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &length);
    return type;
}

extern "C" int getaddrinfo(const char *name, const char *, const addrinfo *, addrinfo **) {
    dprintf(2, "probe host %s\n", name);
    return EAI_NONAME;
}

// Connecting a UDP socket sends nothing. The program does that to find its routes.
extern "C" int connect(int socket, const sockaddr *address, socklen_t length) {
    static int connections = 0;
    if (getenv("PROBE_SOCKET") && __atomic_fetch_add(&connections, 1, __ATOMIC_SEQ_CST) == 0) {
        try_everything("connecting");
        sem_post(&first_connection);
        pthread_join(early_thread, nullptr);
    }
    if (socket_type(socket) == SOCK_STREAM) note_host(address);
    return ORIGINAL(connect)(socket, address, length);
}

extern "C" ssize_t send(int socket, const void *data, size_t size, int flags) {
    sockaddr_storage peer;
    socklen_t length = sizeof peer;
    if (socket_type(socket) == SOCK_DGRAM && getpeername(socket, (sockaddr *)&peer, &length) == 0) {
        note_host((sockaddr *)&peer);
    }
    return ORIGINAL(send)(socket, data, size, flags);
}

extern "C" ssize_t sendto(int socket, const void *data, size_t size, int flags, const sockaddr *to, socklen_t length) {
    if (to) note_host(to);
    return ORIGINAL(sendto)(socket, data, size, flags, to, length);
}
